package io.tidemark.tools.chaos.load;

import io.tidemark.tools.chaos.history.CompactionRecord;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.Workload;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.function.LongSupplier;

/**
 * A client that compacts the store every few seconds, at a recent revision whose watch events have
 * already been recorded, so that the checkers lose none. Records all its requests, acknowledged or
 * not.
 */
public final class CompactionWorkload extends Workload<CompactionRecord> {
  private final List<MemberClient> members;
  private final LongSupplier recordedRevision;

  /**
   * Starts the client.
   *
   * @param recordedRevision supplies the revision up to which all events have been recorded
   */
  public CompactionWorkload(List<MemberClient> members, LongSupplier recordedRevision, long seed) {
    this.members = members;
    this.recordedRevision = recordedRevision;
    start("it-compactor-", 1, seed, this::compactOnce);
  }

  private void compactOnce(int worker, Random random) {
    sleep(Duration.ofMillis(2_000 + random.nextInt(3_000)));
    MemberClient client =
        members.get(random.nextInt(members.size())).withTimeout(Duration.ofSeconds(3));
    client.resetConnectBackoff();
    long revision = recordedRevision.getAsLong() - random.nextInt(600);
    if (revision <= 1) {
      return;
    }
    long startNanos = System.nanoTime();
    boolean acknowledged = client.compact(revision).isSuccess();
    records.add(
        new CompactionRecord(
            revision, startNanos, acknowledged ? System.nanoTime() : Long.MAX_VALUE));
  }
}
