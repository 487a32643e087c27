package io.tidemark.server.service.watch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Attributes;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.watch.model.WatchLimits;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bounds the bytes of watch responses in network buffers across all watch calls (backpressure).
 * gRPC flow control alone is not enough, because the transport accepts one response from every
 * call, however slowly its client reads.
 *
 * <p>When the budget is exhausted, a large response stays in its stream's queue and its call waits.
 * Waiters are served in FIFO order, so that a large response is never starved. One connection may
 * use a quarter of the budget. Beyond that its waiters are skipped, so a client that does not read
 * delays only itself, unless its unsent events use up the memory that all streams' queues share.
 *
 * <p>Responses of up to 64 KiB are sent immediately, unless the calls whose transport is not ready
 * together buffer as many bytes as the budget. Then only responses of up to 1 KiB bypass the
 * budget. If a client leaves a response unread for too long while other calls wait for capacity,
 * its connection is closed.
 *
 * <p>Thread-safe.
 */
final class WatchSendBudget {
  /**
   * The transport is ready while it buffers less than this for a call. These bytes are not counted
   * against the budget.
   */
  static final int READY_THRESHOLD_BYTES = 8 * 1024;

  private static final Logger LOG = LoggerFactory.getLogger(WatchSendBudget.class);
  private static final int SMALL_RESPONSE_BYTES = 64 * 1024;

  /**
   * A client has this long to read a response, plus one second per {@link #MIN_BYTES_PER_SECOND}
   * bytes.
   */
  private static final int READ_TIMEOUT_SECONDS = 30;

  private static final int MIN_BYTES_PER_SECOND = 256 * 1024;

  private final long maxBytes;
  private final long maxBytesPerConnection;
  private final BooleanSupplier queuesFull;
  private final AtomicLong blockedBytes = new AtomicLong();

  /** The buffered bytes of each connection that has any. */
  @GuardedBy("this")
  private final Map<Attributes, Long> bytesByConnection = new IdentityHashMap<>();

  @GuardedBy("this")
  private final Set<Account> waiters = new LinkedHashSet<>();

  /** The subset of {@link #waiters} whose responses are small. */
  @GuardedBy("this")
  private final Set<Account> smallWaiters = new LinkedHashSet<>();

  @GuardedBy("this")
  private long usedBytes;

  /**
   * Creates a budget.
   *
   * @param maxBytes the limit on buffered bytes of large responses, of which one connection may use
   *     a quarter; a response above the limit is sent when nothing else is buffered
   * @param queuesFull whether the watch streams' queues, which hold the waiters' responses, have
   *     exhausted their own budget
   */
  WatchSendBudget(long maxBytes, BooleanSupplier queuesFull) {
    this.queuesFull = queuesFull;
    this.maxBytes = maxBytes;
    this.maxBytesPerConnection = maxBytes / 4;
  }

  /**
   * Creates the empty account of one call.
   *
   * @param connection the attributes object that all calls of the connection share
   * @param onCapacity makes the call try to send again; called from any thread, and must not block
   * @param hasQueued whether the call's stream has queued events
   */
  Account newAccount(Attributes connection, Runnable onCapacity, BooleanSupplier hasQueued) {
    return new Account(connection, onCapacity, hasQueued);
  }

  private synchronized boolean tryAcquire(Account account, long size) {
    account.requestedBytes = size;
    waiters.add(account);
    smallWaiters.remove(account);
    if (nextGrantable() != account) {
      if (size <= SMALL_RESPONSE_BYTES) {
        smallWaiters.add(account);
      }
      return false;
    }
    waiters.remove(account);
    usedBytes += size;
    bytesByConnection.merge(account.connection, size, Long::sum);
    return true;
  }

  private void release(Account account, long size) {
    Account next;
    synchronized (this) {
      usedBytes -= size;
      bytesByConnection.computeIfPresent(
          account.connection, (connection, held) -> held == size ? null : held - size);
      next = nextToWake();
    }
    wake(next);
  }

  private void wakeNextWaiter(Account account, boolean keepWaiting) {
    Account next;
    synchronized (this) {
      if (!keepWaiting) {
        waiters.remove(account);
        smallWaiters.remove(account);
      }
      next = nextToWake();
    }
    wake(next);
  }

  private boolean mustSmallResponsesWait() {
    return blockedBytes.get() >= maxBytes;
  }

  /**
   * Returns a waiting call that can send now, or null. Only one is woken at a time; it wakes the
   * next when it has finished sending.
   */
  private synchronized @Nullable Account nextToWake() {
    return smallWaiters.isEmpty() || mustSmallResponsesWait()
        ? nextGrantable()
        : smallWaiters.iterator().next();
  }

  /**
   * Returns the first waiting call that is within the per-connection limit, if its response also
   * fits in the total budget; otherwise null.
   */
  @GuardedBy("this")
  private @Nullable Account nextGrantable() {
    Account first = firstEligible();
    return first != null && (usedBytes == 0 || usedBytes + first.requestedBytes <= maxBytes)
        ? first
        : null;
  }

  /**
   * Returns the first waiting call whose response fits within the per-connection limit, or null.
   */
  @GuardedBy("this")
  private @Nullable Account firstEligible() {
    for (Account account : waiters) {
      Long held = bytesByConnection.get(account.connection);
      if (held == null || held + account.requestedBytes <= maxBytesPerConnection) {
        return account;
      }
    }
    return null;
  }

  /** Returns whether a waiter is held up by capacity that other calls are using. */
  private synchronized boolean isExhausted() {
    return firstEligible() != null && nextGrantable() == null;
  }

  private static void wake(@Nullable Account next) {
    if (next != null) {
      next.onCapacity.run();
    }
  }

  /**
   * One call's share of the budget. Confined to the call's event loop, except for {@link
   * #requestedBytes}.
   */
  final class Account implements LongPredicate {
    private final Attributes connection;
    private final Runnable onCapacity;
    private final BooleanSupplier hasQueued;

    /** The size of the response that this call is waiting to send. Guarded by the budget's lock. */
    private long requestedBytes;

    private long unwrittenBytes;

    /**
     * The estimated bytes of small responses that this call buffers while its transport is not
     * ready. {@link #blockedBytes} is the sum over all calls.
     */
    private long blockingBytes;

    /**
     * The timer that disconnects a client whose unread responses hold up other calls. Pending while
     * this call has buffered bytes counted against it.
     */
    private @Nullable Future<?> deadline;

    /** Whether this call may be in {@link #waiters}. If not, {@link #pause} can skip the lock. */
    private boolean queued;

    private boolean denied;

    private Account(Attributes connection, Runnable onCapacity, BooleanSupplier hasQueued) {
      this.connection = connection;
      this.onCapacity = onCapacity;
      this.hasQueued = hasQueued;
    }

    /**
     * Tries to acquire capacity for a response of {@code size} bytes. On failure, the call is woken
     * when capacity may be available.
     */
    @Override
    public boolean test(long size) {
      if (size <= WatchLimits.SMALL_BATCH_BYTES
          || (size <= SMALL_RESPONSE_BYTES && !mustSmallResponsesWait())) {
        denied = false; // clears an earlier denial of a larger size
        return true;
      }
      queued = true;
      denied = !tryAcquire(this, size);
      if (!denied) {
        unwrittenBytes += size;
        startDeadline();
      }
      return !denied;
    }

    /** Records that the transport stopped being ready after a message of {@code size} bytes. */
    void onNotReady(long size) {
      if (unwrittenBytes == 0 && blockingBytes == 0) {
        blockingBytes = READY_THRESHOLD_BYTES + size;
        blockedBytes.addAndGet(blockingBytes);
        startDeadline();
      }
    }

    private void startDeadline() {
      if (deadline == null) {
        long seconds = READ_TIMEOUT_SECONDS + unwrittenBytes / MIN_BYTES_PER_SECOND;
        deadline =
            CallAttributes.eventLoop(connection)
                .schedule(this::onDeadline, seconds, TimeUnit.SECONDS);
      }
    }

    private void onDeadline() {
      deadline = null;
      Runnable closeConnection = connection.get(CallAttributes.CLOSE_CONNECTION);
      boolean blocksOthers = isExhausted() && (unwrittenBytes > 0 || mustSmallResponsesWait());
      // When the memory shared by all streams' event queues is used up, this client also holds up
      // others if it has queued events, or an unread large response that stalls its other calls.
      blocksOthers |= queuesFull.getAsBoolean() && (unwrittenBytes > 0 || hasQueued.getAsBoolean());
      if (closeConnection != null && blocksOthers) {
        LOG.info("closed the connection of a client that does not read its watch responses");
        closeConnection.run();
      } else {
        startDeadline();
      }
    }

    /**
     * Releases this account's bytes. Called when the transport has drained the call's buffered
     * responses.
     */
    void onWritten() {
      if (deadline != null) {
        deadline.cancel(false);
        deadline = null;
      }
      if (blockingBytes > 0) {
        long before = blockedBytes.getAndAdd(-blockingBytes);
        blockingBytes = 0;
        if (before >= maxBytes) {
          wake(nextToWake());
        }
      }
      if (unwrittenBytes > 0) {
        long size = unwrittenBytes;
        unwrittenBytes = 0;
        release(this, size);
      }
    }

    /**
     * Signals that the call has stopped sending for now. It keeps its position among the waiters
     * only if it stopped for lack of capacity.
     */
    void pause() {
      if (queued) {
        queued = denied;
        denied = false;
        wakeNextWaiter(this, queued);
      }
    }
  }
}
