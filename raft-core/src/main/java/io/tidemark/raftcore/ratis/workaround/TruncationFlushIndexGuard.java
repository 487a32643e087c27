package io.tidemark.raftcore.ratis.workaround;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.raftcore.ratis.log.DurableIndexFile;
import io.tidemark.raftcore.ratis.log.LogFlushTracker;
import io.tidemark.raftcore.ratis.log.RaftEventListener;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIndex;
import org.jspecify.annotations.Nullable;

/**
 * Sees to it that an old leader's entries are never taken for those that replace them.
 *
 * <p>Ratis cuts them off in memory at once, and on the disk when the log's worker gets to it. Until
 * then its flush index counts them, and with it what a follower confirms and applies, and what a
 * leader commits. Here that index ends before each cut that waits.
 *
 * <p>And Ratis keeps them when a snapshot comes that ends among them, to send them to others once
 * it leads. Raft discards such a log (figure 13 of the paper), and so does this.
 *
 * <p>As it sees every change of the flush index, it also keeps the {@link DurableIndexFile} and
 * ends each {@link LogFlushTracker}. Thread-safe.
 */
public final class TruncationFlushIndexGuard {
  private static final String FLUSH_INDEX = "flushIndex";
  private static final long NO_CUT = Long.MAX_VALUE;

  /** A worker that was closed answers no more. */
  private static final long CUT_SECONDS_MAX = 60;

  private final RaftServer.Division division;
  private final RaftEventListener events;
  private final DurableIndexFile durable;
  private final LogFlushTracker flush;

  /** The first entry that each cut takes, in the order of the worker's queue. */
  @GuardedBy("this")
  private final Queue<Long> waiting = new ArrayDeque<>();

  /** The least of these. */
  private volatile long firstStale = NO_CUT;

  public TruncationFlushIndexGuard(
      RaftServer.Division division,
      RaftEventListener events,
      DurableIndexFile durable,
      LogFlushTracker flush) {
    this.division = division;
    this.flush = flush;
    this.durable = durable;
    this.events = events;
  }

  /**
   * Takes over the flush index of the open log, unless it has.
   *
   * @throws IllegalStateException if the JVM doesn't let it
   */
  public synchronized void guard() {
    Object worker = RatisReflection.read(division.getRaftLog(), "fileLogWorker");
    RaftLogIndex flushed = (RaftLogIndex) RatisReflection.read(worker, FLUSH_INDEX);
    if (!(flushed instanceof GuardedFlushIndex)) {
      RatisReflection.replaceOrFail(worker, FLUSH_INDEX, new GuardedFlushIndex(flushed));
    }
  }

  /** A cut is about to be queued. Thread: appending, under the log's lock. */
  public synchronized void onQueued(long first) {
    guard(); // entries may come before the start has returned
    waiting.add(first);
    firstStale = Math.min(firstStale, first);
  }

  private synchronized void onDone() {
    waiting.poll();
    firstStale = waiting.stream().reduce(NO_CUT, Math::min);
  }

  /**
   * Cuts off what contradicts a snapshot's last entry, which is committed whoever sends it. The
   * rest then ends before the snapshot, and Ratis drops it. Blocks on the disk.
   *
   * @throws IOException if a cut still waits: Ratis would forget it
   */
  public void makeWayFor(TermIndex snapshot) throws IOException {
    CompletableFuture<Long> cut = cutAgainst(snapshot);
    if (cut != null) {
      cut.copy().orTimeout(CUT_SECONDS_MAX, TimeUnit.SECONDS).join();
    }
    long stale = firstStale;
    if (stale == NO_CUT) {
      return;
    }
    IOException uncut = new IOException("the log isn't cut off at entry " + stale);
    if (cut != null && stale == snapshot.getIndex()) {
      events.fault("writing the log", uncut); // the worker only logs why, and calls it done
    }
    throw uncut;
  }

  private @Nullable CompletableFuture<Long> cutAgainst(TermIndex snapshot) {
    RaftLog log = division.getRaftLog();
    synchronized (division) {
      TermIndex own = log.getTermIndex(snapshot.getIndex());
      return own == null || own.equals(snapshot) || division.getInfo().isLeader()
          ? null
          : log.truncate(snapshot.getIndex());
    }
  }

  /** All that the worker does with its index. It may still be using the old one, so that stays. */
  private final class GuardedFlushIndex extends RaftLogIndex {
    private final RaftLogIndex flushed;

    GuardedFlushIndex(RaftLogIndex flushed) {
      super(FLUSH_INDEX, RaftLog.INVALID_LOG_INDEX);
      this.flushed = flushed;
    }

    @Override
    public long get() {
      long lastFresh = firstStale - 1; // first: a cut lowers the index before it lifts this
      return Math.min(lastFresh, flushed.get());
    }

    @Override
    public boolean updateIncreasingly(long index, Consumer<Object> log) {
      if (index > flushed.get()) {
        try {
          durable.advance(index); // first: the flush index lets entries be acknowledged
        } catch (IOException e) {
          throw failed(e);
        }
      }
      flush.finished();
      return flushed.updateIncreasingly(index, log);
    }

    /** The end of a cut; or of a snapshot's install, during which none waits. */
    @Override
    public boolean setUnconditionally(long index, Consumer<Object> log) {
      if (index < flushed.get()) {
        try {
          durable.reset(index);
        } catch (IOException e) {
          throw failed(e);
        }
      }
      boolean changed = flushed.setUnconditionally(index, log);
      onDone();
      return changed;
    }

    private UncheckedIOException failed(IOException e) {
      events.fault("writing the log", e);
      return new UncheckedIOException(e);
    }
  }
}
