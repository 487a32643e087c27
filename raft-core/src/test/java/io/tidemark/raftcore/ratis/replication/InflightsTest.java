package io.tidemark.raftcore.ratis.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class InflightsTest {
  private static final long SECOND = Inflights.BYTES_PER_SECOND;

  private final Inflights entries = new Inflights();

  private void send(long callId, long bytes) {
    entries.sent(new Inflights.Request(callId, 100 + callId, bytes, () -> 0));
  }

  /** How many requests of that size go, with call ids from the first on. */
  private int fill(long firstCallId, long bytes) {
    int sent = 0;
    for (; entries.hasRoom(); sent++) {
      send(firstCallId + sent, bytes);
    }
    return sent;
  }

  @Test
  void patienceIsForWhatIsUnanswered() {
    assertEquals(0, entries.patienceMillis());
    send(7, 2 * SECOND);
    send(9, SECOND);
    entries.taken(8); // a heartbeat
    assertEquals(3000, entries.patienceMillis());
    entries.taken(7);
    entries.taken(7);
    assertEquals(1000, entries.patienceMillis());
    entries.taken(9);
    assertEquals(0, entries.patienceMillis());
  }

  @Test
  void oneAtATimeUntilOneWasTakenAndAfterEachRefusal() {
    assertEquals(1, fill(0, 1));
    entries.taken(0);
    assertEquals(Inflights.REQUESTS_MAX, fill(1, SECOND / 8));
    assertEquals(101, entries.refused(1));
    assertEquals(0, entries.patienceMillis());
    assertEquals(1, fill(20, 1));
    entries.taken(2); // given up with the refusal
    assertEquals(0, fill(21, 1));
    assertEquals(-1, entries.refused(19)); // a heartbeat
  }

  @Test
  void largeRequestsAreFewer() {
    send(0, 1);
    entries.taken(0);
    assertEquals(2, fill(1, Inflights.BYTES_MAX - 1));
  }
}
