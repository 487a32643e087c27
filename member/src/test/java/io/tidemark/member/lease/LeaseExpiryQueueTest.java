package io.tidemark.member.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LeaseExpiryQueueTest {
  @Test
  void leasesThatShareSlotsExpireOnTime() {
    LeaseExpiryQueue queue = new LeaseExpiryQueue();
    for (long id = 30_000; id > 0; id--) {
      queue.add(id * 100, id);
    }
    for (long tick = 1; tick <= 30_000; tick++) {
      long now = tick * 100;
      List<Long> expired = new ArrayList<>();
      queue.drainDue(
          now,
          id -> {
            if (id * 100 > now) {
              queue.add(id * 100, id);
            } else {
              expired.add(id);
            }
            return true;
          });
      assertEquals(List.of(tick), expired);
    }
    assertEquals(0, queue.size());
  }
}
