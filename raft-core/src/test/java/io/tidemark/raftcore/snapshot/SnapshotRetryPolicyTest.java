package io.tidemark.raftcore.snapshot;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class SnapshotRetryPolicyTest {
  private static final long BACKOFF_NANOS = SnapshotRetryPolicy.BACKOFF.toNanos();

  private final SnapshotRetryPolicy retries = new SnapshotRetryPolicy();

  private void failAllButTheLast(long now) {
    for (int n = 1; n < SnapshotRetryPolicy.MAX_CONSECUTIVE_FAILURES; n++) {
      assertFalse(retries.recordFailure(now));
      assertTrue(retries.allowsAttempt(now));
    }
  }

  @Test
  void allowsOneAttemptPerBackoffAfterConsecutiveFailures() {
    failAllButTheLast(0);
    for (long now = 0; now < 3 * BACKOFF_NANOS; now += BACKOFF_NANOS) {
      assertTrue(retries.recordFailure(now));
      assertFalse(retries.allowsAttempt(now + BACKOFF_NANOS - 1));
      assertTrue(retries.allowsAttempt(now + BACKOFF_NANOS));
    }
  }

  @Test
  void successResetsFailureCount() {
    failAllButTheLast(0);
    retries.recordSuccess();
    failAllButTheLast(1);
  }
}
