package io.tidemark.standby.grpc;

import io.grpc.Status;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.logpb.StandbyCommand.Follow;
import io.tidemark.common.concurrent.StepoutClock;
import io.tidemark.standby.cluster.Backlog;
import io.tidemark.standby.cluster.EtcdRelease;
import io.tidemark.standby.cluster.SourceWatch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * Moves the events of the source into a spool as fast as they arrive, on a thread of its own. Once
 * a second, it samples the source's revision and size. The samples show that the member is alive,
 * which revisions are new enough to get the time of their arrival, and whether the watch has fallen
 * so far behind that it would harm etcd.
 */
final class WatchPump implements SourceWatch, Runnable {
  private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(1);

  /** An older sample proves nothing. This is also the largest error of a revision's time. */
  private static final Duration SAMPLE_LIFETIME = Duration.ofSeconds(3);

  /** etcd queues this many responses for a stream, and reads no history for them. */
  private static final int QUEUED_REVISIONS = 128;

  private record Sample(Backlog.Size size, long startNanos, long endNanos) {}

  private final GrpcSourceMember member;
  private final EtcdRelease release;
  private final int maxBacklogBytes;
  private final long copiedRevision;
  private final WatchSpool spool;
  private final WatchChain chain;

  /** The samples of the last {@link #SAMPLE_LIFETIME}, and always the newest. */
  private final Deque<Sample> samples = new ArrayDeque<>();

  private volatile long sampledNanos;
  private volatile boolean closed;
  private long received;
  private long recentBytes;

  WatchPump(
      GrpcSourceMember member,
      long firstRevision,
      long copiedRevision,
      int maxBacklogBytes,
      SourceDownloads downloads)
      throws IOException {
    this.member = member;
    this.release = new EtcdRelease(member.state().version());
    this.maxBacklogBytes = maxBacklogBytes;
    this.copiedRevision = copiedRevision;
    this.received = copiedRevision;
    this.spool = downloads.newSpool(sample().size.bytes());
    this.sampledNanos = System.nanoTime();
    this.chain =
        new WatchChain(
            new WatchFeed.Options(member::channel, maxBacklogBytes, this::hasSample),
            firstRevision);
  }

  private boolean hasSample() {
    return System.nanoTime() - sampledNanos < SAMPLE_LIFETIME.toNanos();
  }

  private Sample sample() {
    long startNanos = System.nanoTime();
    Backlog.Size size = new Backlog.Size(member.header().getRevision(), member.state().sizeInUse());
    samples.removeIf(old -> startNanos - old.startNanos > SAMPLE_LIFETIME.toNanos());
    samples.add(new Sample(size, startNanos, System.nanoTime()));
    return samples.getLast();
  }

  @Override
  public void run() {
    try (chain) {
      while (!closed) {
        if (System.nanoTime() - samples.getLast().endNanos >= SAMPLE_INTERVAL.toNanos()) {
          checkBacklog();
        }
        transfer(chain.take(SAMPLE_INTERVAL));
      }
    } catch (IOException e) {
      spool.end(new UncheckedIOException(e));
    } catch (InterruptedException e) {
      spool.end(StandbyCalls.cancelled(e));
    } catch (RuntimeException e) {
      spool.end(e);
    }
  }

  private void checkBacklog() {
    Backlog.Size earlier = samples.getLast().size;
    Backlog.Size now = sample().size;
    Optional<String> reason =
        new Backlog(now.revision() - received, recentBytes, earlier, now)
            .reasonForSnapshot(maxBacklogBytes);
    if (reason.isPresent()
        && now.revision() - received > QUEUED_REVISIONS
        && member.timeline().isEmpty()) {
      throw new Broken(reason.get());
    }
    if (now.revision() > received) {
      requireAllDeletions(received); // a revision of only deletions may never arrive
    }
    sampledNanos = System.nanoTime();
  }

  private void transfer(List<WatchResponse> responses) throws IOException {
    boolean checked = false;
    for (WatchResponse response : responses) {
      if (response.getCompactRevision() != 0) {
        throw new Broken(
            "the source has compacted up to revision " + response.getCompactRevision());
      }
      if (response.getCanceled()) {
        throw Status.ABORTED
            .withDescription("the source canceled the watch: " + response.getCancelReason())
            .asRuntimeException();
      }
      if (response.getEventsCount() > 0) {
        if (!checked) {
          requireAllDeletions(response.getEvents(0).getKv().getModRevision() - 1);
          checked = true; // all of these responses had arrived before the check
        }
        spool.add(withTime(response));
      }
    }
  }

  /** While a revision is readable, no later one is the compact revision. */
  private void requireAllDeletions(long afterRevision) {
    if (release.losesCompactedDeletions()
        && member.isCompacted(Math.max(copiedRevision, afterRevision))) {
      throw new Broken("the source may have left out the deletions of its compact revision");
    }
  }

  private Follow withTime(WatchResponse response) {
    long first = response.getEvents(0).getKv().getModRevision();
    received = response.getEventsList().getLast().getKv().getModRevision();
    // One large revision says little about the next ones.
    recentBytes += (response.getSerializedSize() / (received - first + 1) - recentBytes) / 16;
    Follow.Builder revisions = Follow.newBuilder().addAllEvents(response.getEventsList());
    for (Sample sample : samples) {
      long firstNew = Math.max(first, sample.size.revision() + 1);
      if (firstNew <= received
          && System.nanoTime() - sample.startNanos <= SAMPLE_LIFETIME.toNanos()) {
        revisions
            .getStampsBuilder()
            .addRunsBuilder()
            .setFirst(firstNew)
            .setLast(received)
            .setTimeMillis(StepoutClock.nowMillis());
        break;
      }
    }
    return revisions.build();
  }

  @Override
  public List<Follow> take(Duration timeout) throws IOException {
    try {
      return spool.take(timeout);
    } catch (InterruptedException e) {
      throw StandbyCalls.cancelled(e);
    }
  }

  @Override
  public void close() {
    closed = true;
    try {
      spool.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
