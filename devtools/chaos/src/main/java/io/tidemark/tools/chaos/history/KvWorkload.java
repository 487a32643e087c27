package io.tidemark.tools.chaos.history;

import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.Workload;
import io.tidemark.tools.process.Await;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * A workload of concurrent clients that read and write a small set of keys until stopped, recording
 * every operation in a history.
 *
 * <p>Each client has its own thread. A client backs off after a failure, so that an unavailable
 * member does not flood the history.
 */
public final class KvWorkload extends Workload<KvOperation> {
  /** The mix of operations that the clients perform. */
  public enum Mix {
    /** Puts, deletes, transactions, and reads of keys and ranges, also at past revisions. */
    EVERYTHING,
    /** Linearizable reads only. */
    READS,
    /** Puts only. */
    PUTS
  }

  private static final long RETRY_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final AtomicLong acknowledged = new AtomicLong();
  private final AtomicInteger attempts = new AtomicInteger();
  private final CompareRevisionChooser compareRevisionChooser = new CompareRevisionChooser();
  private final String name;
  private final Mix mix;
  private final int keys;
  private volatile long thinkNanos;
  private volatile int thinkTimePerLatency;

  private KvWorkload(String name, Mix mix, int keys) {
    this.name = name;
    this.mix = mix;
    this.keys = keys;
  }

  /**
   * Starts clients with {@link Mix#EVERYTHING}, assigned round-robin to the given members.
   *
   * @param name the prefix of all written values; must be unique within a cluster
   * @param keys the number of keys that the clients share; at least 4
   */
  public static KvWorkload start(
      String name, List<MemberClient> members, int clients, int keys, long seed) {
    return start(name, Mix.EVERYTHING, members, clients, keys, seed);
  }

  /** Starts clients with the given operation mix. */
  public static KvWorkload start(
      String name, Mix mix, List<MemberClient> members, int clients, int keys, long seed) {
    KvWorkload kvWorkload = new KvWorkload(name, mix, keys);
    kvWorkload.start(
        "it-client-" + name,
        clients,
        seed,
        (client, random) ->
            kvWorkload.run(name + client, members.get(client % members.size()), random));
    return kvWorkload;
  }

  /**
   * Sets the pause after each response, which is uniformly distributed between zero and twice
   * {@code mean}.
   */
  public KvWorkload withThinkTime(Duration mean) {
    return withThinkTime(mean, 0);
  }

  /** Like {@link #withThinkTime(Duration)}, but the mean is at least a multiple of the latency. */
  public KvWorkload withThinkTime(Duration mean, int perLatency) {
    thinkNanos = mean.toNanos();
    thinkTimePerLatency = perLatency;
    return this;
  }

  private void record(KvOperation kvOperation) {
    records.add(kvOperation);
    attempts.incrementAndGet();
    Optional<KvResult.Success> success = kvOperation.result().success();
    if (success.isPresent()) {
      compareRevisionChooser.observe(kvOperation.request(), success.get());
      if (success.get().changed()) {
        acknowledged.incrementAndGet();
      }
    }
  }

  private void run(String client, MemberClient member, Random random) {
    RecordingClient recordingClient = new RecordingClient(client, member, this::record);
    KvRequestGenerator generator =
        new KvRequestGenerator(keys, client, random, compareRevisionChooser);
    long revision = 0;
    long previousLatency = 0;
    boolean failed = false;
    while (!isStopped()) {
      KvRequest kvRequest =
          switch (mix) {
            case READS -> generator.get(false);
            case PUTS -> generator.put();
            // After a failure the member may have restarted. Send a serializable read, so that the
            // checker sees whether its revision went backwards.
            case EVERYTHING -> failed ? generator.get(true) : generator.next(revision);
          };
      long startNanos = System.nanoTime();
      Optional<KvResult.Success> success = recordingClient.execute(kvRequest).success();
      long latency = success.isPresent() ? System.nanoTime() - startNanos : 0;
      // The lower of two latencies, because a pause after a failover would look like an outage.
      long meanNanos =
          Math.max(thinkNanos, thinkTimePerLatency * Math.min(latency, previousLatency));
      previousLatency = latency;
      revision = success.map(KvResult.Success::revision).orElse(revision);
      failed = success.isEmpty();
      if (failed && !isStopped()) {
        LockSupport.parkNanos(Math.max(RETRY_DELAY_NANOS, thinkNanos));
        member.resetConnectBackoff();
      } else if (meanNanos > 0) {
        LockSupport.parkNanos((long) (2 * meanNanos * random.nextDouble()));
      }
    }
  }

  /** Returns the number of operations completed so far, with any outcome. */
  public int attempts() {
    return attempts.get();
  }

  /** Blocks until {@code more} additional operations have completed, with any outcome. */
  public KvWorkload awaitAttempts(int more, Duration timeout) {
    int target = attempts() + more;
    Await.until(more + " more operations by " + name, timeout, () -> attempts() >= target);
    return this;
  }

  /** Blocks until {@code more} additional writes have been acknowledged. */
  public KvWorkload awaitChanges(int more, Duration timeout) {
    long target = acknowledged() + more;
    Await.until(
        more + " more acknowledged writes by " + name, timeout, () -> acknowledged() >= target);
    return this;
  }

  /** Returns the number of writes acknowledged so far. */
  public long acknowledged() {
    return acknowledged.get();
  }
}
