package io.tidemark.statemachine.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SingleKeyLeaseCacheTest {
  private static final ByteString A = ByteString.copyFromUtf8("a");
  private static final ByteString B = ByteString.copyFromUtf8("b");

  private final SingleKeyLeaseCache keys = new SingleKeyLeaseCache();

  @Test
  void knowsNothingOfALeaseThatWasThereBefore() {
    assertNull(keys.of(1));
    keys.attached(1, A);
    assertNull(keys.of(1), "there may be others");
    keys.detached(1, A);
    assertNull(keys.of(1));
  }

  @Test
  void knowsTheOneKeyAndThatThereIsNone() {
    keys.granted(1);
    assertEquals(List.of(), keys.of(1));
    keys.attached(1, A);
    assertEquals(List.of(A), keys.of(1));
    keys.detached(1, A);
    assertEquals(List.of(), keys.of(1));
    keys.attached(1, B);
    assertEquals(List.of(B), keys.of(1));
    keys.ended(1);
    assertNull(keys.of(1));
  }

  @Test
  void asksTheStoreAfterASecondKeyForEver() {
    keys.granted(1);
    keys.attached(1, A);
    keys.attached(1, B);
    assertNull(keys.of(1));
    keys.detached(1, B);
    keys.detached(1, A);
    assertNull(keys.of(1));
  }

  @Test
  void staysWithinItsBytes() {
    ByteString large = ByteString.copyFrom(new byte[1 << 20]);
    int fitting =
        (int) (SingleKeyLeaseCache.BYTES_MAX / (large.size() + SingleKeyLeaseCache.LEASE_BYTES));
    for (int id = 1; id <= fitting + 1; id++) {
      keys.granted(id);
      keys.attached(id, large);
    }
    assertEquals(List.of(large), keys.of(fitting));
    assertNull(keys.of(fitting + 1));
    keys.ended(1);
    keys.granted(fitting + 2);
    keys.attached(fitting + 2, large);
    assertEquals(List.of(large), keys.of(fitting + 2));
  }
}
