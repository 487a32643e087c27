package io.tidemark.raftcore.ratis.snapshot;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class SnapshotRetryPolicyTest {
  private static final long REST = SnapshotRetryPolicy.REST.toNanos();

  private final SnapshotRetryPolicy retries = new SnapshotRetryPolicy();

  private void failAllButTheLast(long now) {
    for (int n = 1; n < SnapshotRetryPolicy.IN_A_ROW; n++) {
      assertFalse(retries.failed(now));
      assertTrue(retries.allows(now));
    }
  }

  @Test
  void afterARowOfFailuresThereIsOneTransferForEachRest() {
    failAllButTheLast(0);
    for (long now = 0; now < 3 * REST; now += REST) {
      assertTrue(retries.failed(now));
      assertFalse(retries.allows(now + REST - 1));
      assertTrue(retries.allows(now + REST));
    }
  }

  @Test
  void oneThatArrivesEndsTheRow() {
    failAllButTheLast(0);
    retries.succeeded();
    failAllButTheLast(1);
  }
}
