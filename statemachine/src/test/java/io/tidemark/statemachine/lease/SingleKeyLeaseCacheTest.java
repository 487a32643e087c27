package io.tidemark.statemachine.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import java.util.List;
import org.junit.jupiter.api.Test;

final class SingleKeyLeaseCacheTest {
  private static final long MAX_BYTES = 8 << 20;
  private static final ByteString A = ByteString.copyFromUtf8("a");
  private static final ByteString B = ByteString.copyFromUtf8("b");

  private final SingleKeyLeaseCache cache = new SingleKeyLeaseCache(MAX_BYTES);

  @Test
  void missesForPreexistingLease() {
    assertNull(cache.get(1));
    cache.onAttach(1, A);
    assertNull(cache.get(1), "the lease may have other keys");
    cache.onDetach(1, A);
    assertNull(cache.get(1));
  }

  @Test
  void cachesSingleKeyOrNoKey() {
    cache.onGrant(1);
    assertEquals(List.of(), cache.get(1));
    cache.onAttach(1, A);
    assertEquals(List.of(A), cache.get(1));
    cache.onDetach(1, A);
    assertEquals(List.of(), cache.get(1));
    cache.onAttach(1, B);
    assertEquals(List.of(B), cache.get(1));
    cache.onRevoke(1);
    assertNull(cache.get(1));
  }

  @Test
  void missesPermanentlyAfterSecondKey() {
    cache.onGrant(1);
    cache.onAttach(1, A);
    cache.onAttach(1, B);
    assertNull(cache.get(1));
    cache.onDetach(1, B);
    cache.onDetach(1, A);
    assertNull(cache.get(1));
  }

  @Test
  void respectsByteLimit() {
    ByteString large = ByteString.copyFrom(new byte[1 << 20]);
    int fitting = (int) (MAX_BYTES / (large.size() + SingleKeyLeaseCache.ENTRY_OVERHEAD_BYTES));
    for (int id = 1; id <= fitting + 1; id++) {
      cache.onGrant(id);
      cache.onAttach(id, large);
    }
    assertEquals(List.of(large), cache.get(fitting));
    assertNull(cache.get(fitting + 1));
    cache.onRevoke(1);
    cache.onGrant(fitting + 2);
    cache.onAttach(fitting + 2, large);
    assertEquals(List.of(large), cache.get(fitting + 2));
  }
}
