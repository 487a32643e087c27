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
 * Bounds the bytes of events that were sent and lie in network buffers, over all watch calls: the
 * transport takes a list from each call, however slowly its client reads.
 *
 * <p>Full policy: a large list stays in its stream's queue, and its call stands in line. None
 * passes another one, so that a large list gets its room some time, but for those whose own
 * connection has its share: a client that doesn't read holds up itself, unless its streams fill all
 * queues. Small lists go at once, unless those of calls that are <i>clogged</i>, whose transport
 * takes no more, hold as much as the bound: then all but tiny ones count as large. Who leaves a
 * list unread for long while others wait for room loses the connection.
 *
 * <p>Thread-safe.
 */
final class WatchSendBudget {
  /** A transport takes lists while it has less than this of a call; nobody counts those. */
  static final int READY_THRESHOLD_BYTES = 8 * 1024;

  private static final Logger LOG = LoggerFactory.getLogger(WatchSendBudget.class);
  private static final int SMALL_RESPONSE_BYTES = 64 * 1024;

  /** Time to read a list, and a second more for each so many of its bytes. */
  private static final int READ_TIMEOUT_SECONDS = 30;

  private static final int MIN_BYTES_PER_SECOND = 256 * 1024;

  private final long maxBytes;
  private final long maxBytesPerConnection;
  private final BooleanSupplier queuesFull;
  private final AtomicLong blockedBytes = new AtomicLong();

  /** Bytes in buffers by connection, of those that have any. */
  @GuardedBy("this")
  private final Map<Attributes, Long> bytesByConnection = new IdentityHashMap<>();

  @GuardedBy("this")
  private final Set<Account> waiters = new LinkedHashSet<>();

  /** Those in line whose lists are small. */
  @GuardedBy("this")
  private final Set<Account> smallWaiters = new LinkedHashSet<>();

  @GuardedBy("this")
  private long usedBytes;

  /**
   * A budget.
   *
   * @param maxBytes bytes of large lists in buffers, a quarter of it for one connection; a single
   *     larger list goes alone
   * @param queuesFull whether somebody waits for room in the streams' queues, where the lists of
   *     those in line are
   */
  WatchSendBudget(long maxBytes, BooleanSupplier queuesFull) {
    this.queuesFull = queuesFull;
    this.maxBytes = maxBytes;
    this.maxBytesPerConnection = maxBytes / 4;
  }

  /**
   * The part of one call, with nothing in it yet.
   *
   * @param connection the attributes that all calls of its connection have
   * @param onCapacity has the call send again; any thread, doesn't block
   * @param hasQueued whether its stream has events queued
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

  /** Somebody in line who can go now; leaving it, that call wakes the next. */
  private synchronized @Nullable Account nextToWake() {
    return smallWaiters.isEmpty() || mustSmallResponsesWait()
        ? nextGrantable()
        : smallWaiters.iterator().next();
  }

  /** The first in line whose connection may have more, if there is room for its list. */
  @GuardedBy("this")
  private @Nullable Account nextGrantable() {
    Account first = firstEligible();
    return first != null && (usedBytes == 0 || usedBytes + first.requestedBytes <= maxBytes)
        ? first
        : null;
  }

  /** The first in line whose connection may have more. */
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

  /** Whether somebody waits for what others have. */
  private synchronized boolean isExhausted() {
    return firstEligible() != null && nextGrantable() == null;
  }

  private static void wake(@Nullable Account next) {
    if (next != null) {
      next.onCapacity.run();
    }
  }

  /**
   * What one call has of the budget. Thread: the call's event loop, but for {@link
   * #requestedBytes}.
   */
  final class Account implements LongPredicate {
    private final Attributes connection;
    private final Runnable onCapacity;
    private final BooleanSupplier hasQueued;

    /** Size of the list that waits; guarded by the budget. */
    private long requestedBytes;

    private long unwrittenBytes;

    /** This call's part of {@link #blockedBytes}. */
    private long blockingBytes;

    /** Runs while something is unwritten or clogging. */
    private @Nullable Future<?> deadline;

    /** This call may stand in line. */
    private boolean queued;

    private boolean denied;

    private Account(Attributes connection, Runnable onCapacity, BooleanSupplier hasQueued) {
      this.connection = connection;
      this.onCapacity = onCapacity;
      this.hasQueued = hasQueued;
    }

    /** Takes room for a list; if there is none, the call is woken when there may be. */
    @Override
    public boolean test(long size) {
      if (size <= WatchLimits.SMALL_BATCH_BYTES
          || (size <= SMALL_RESPONSE_BYTES && !mustSmallResponsesWait())) {
        denied = false; // it may have asked for more just before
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

    /** The transport takes no more since a message of so many bytes. */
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
      // With a large list it holds up the queues of its connection's other calls, too.
      blocksOthers |= queuesFull.getAsBoolean() && (unwrittenBytes > 0 || hasQueued.getAsBoolean());
      if (closeConnection != null && blocksOthers) {
        LOG.info("closed the connection of a client that does not read its watch responses");
        closeConnection.run();
      } else {
        startDeadline();
      }
    }

    /** The transport has nothing left of what it got. */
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

    /** The call sends no more for now. It keeps its place if that is for want of room. */
    void pause() {
      if (queued) {
        queued = denied;
        denied = false;
        wakeNextWaiter(this, queued);
      }
    }
  }
}
