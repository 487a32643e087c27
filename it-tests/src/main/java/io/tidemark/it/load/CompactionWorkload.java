package io.tidemark.it.load;

import io.tidemark.it.client.MemberClient;
import io.tidemark.it.history.CompactionRecord;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongSupplier;

/** One client that compacts every few seconds, near to what a majority has told of. */
public final class CompactionWorkload implements AutoCloseable {
  private final List<MemberClient> members;
  private final LongSupplier told;
  private final Queue<CompactionRecord> requested = new ConcurrentLinkedQueue<>();
  private final WorkerPool crowd;

  /**
   * Starts it.
   *
   * @param told the newest revision of which everything is written down
   */
  public CompactionWorkload(List<MemberClient> members, LongSupplier told, long seed) {
    this.members = members;
    this.told = told;
    this.crowd = new WorkerPool("it-compactor-", 1, seed, this::compactOnce);
    crowd.start();
  }

  private void compactOnce(int who, Random random) {
    crowd.pause(Duration.ofMillis(2_000 + random.nextInt(3_000)));
    MemberClient client =
        members.get(random.nextInt(members.size())).patient(Duration.ofSeconds(3));
    client.redial();
    long revision = told.getAsLong() - random.nextInt(600);
    if (revision <= 1) {
      return;
    }
    long began = System.nanoTime();
    boolean acknowledged = client.compact(revision).answered();
    requested.add(
        new CompactionRecord(revision, began, acknowledged ? System.nanoTime() : Long.MAX_VALUE));
  }

  /** Stops the client and returns all its requests, acknowledged or not. */
  public List<CompactionRecord> stop() {
    crowd.stop();
    return List.copyOf(requested);
  }

  @Override
  public void close() {
    crowd.close();
  }
}
