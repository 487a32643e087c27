package io.tidemark.raftcore.ratis.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;

/**
 * Prevents Raft messages of different terms from being processed concurrently.
 *
 * <p>Ratis validates an AppendEntries request under its server lock, but appends the entries after
 * releasing the lock; a deposed leader even waits for its appenders to stop in between. In that
 * window the member could vote for a candidate that lacks entries which the member then
 * acknowledges, or the delayed append could truncate the entries of a newer leader. The fence makes
 * a message wait until all messages of other terms have been processed. Thread-safe.
 */
public final class TermFence {
  /**
   * How long a message waits for those of another term before its call is aborted and the sender
   * retries. Short, because the waiting thread may be an event loop.
   */
  private static final long WAIT_TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The term of the messages that are being processed. */
  @GuardedBy("this")
  private long activeTerm;

  @GuardedBy("this")
  private int activeMessages;

  /**
   * Checks that Ratis appends entries on the thread that delivers the request. With {@code
   * append-entries.compose.enabled}, it appends them on its own pool, when the fence no longer
   * holds back messages of other terms.
   *
   * @throws IllegalArgumentException if that property is enabled
   */
  public static void checkProperties(RaftProperties properties) {
    if (RaftServerConfigKeys.Log.appendEntriesComposeEnabled(properties)) {
      throw new IllegalArgumentException(
          RaftServerConfigKeys.Log.APPEND_ENTRIES_COMPOSE_ENABLED_KEY
              + " must be false, or a delayed append can overwrite committed entries");
    }
  }

  /**
   * Runs the handler of a message once no message of another term is being processed. Returns false
   * if that took too long, and the handler did not run.
   */
  public boolean tryRun(long senderTerm, Runnable handler) {
    if (!enter(senderTerm)) {
      return false;
    }
    try {
      handler.run();
      return true;
    } finally {
      exit();
    }
  }

  private synchronized boolean enter(long senderTerm) {
    long deadline = System.nanoTime() + WAIT_TIMEOUT_NANOS;
    while (activeMessages > 0 && activeTerm != senderTerm) {
      long remainingNanos = deadline - System.nanoTime();
      if (remainingNanos <= 0) {
        return false;
      }
      try {
        TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return false;
      }
    }
    activeTerm = senderTerm;
    activeMessages++;
    return true;
  }

  private synchronized void exit() {
    if (--activeMessages == 0) {
      notifyAll();
    }
  }
}
