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
  static final int READY_BYTES = 8 * 1024;

  private static final Logger LOG = LoggerFactory.getLogger(WatchSendBudget.class);
  private static final int SMALL_BYTES = 64 * 1024;

  /** Time to read a list, and a second more for each so many of its bytes. */
  private static final int READ_SECONDS = 30;

  private static final int BYTES_PER_SECOND = 256 * 1024;

  private final long bytesMax;
  private final long connectionBytesMax;
  private final BooleanSupplier queuesShort;
  private final AtomicLong cloggedBytes = new AtomicLong();

  /** Bytes in buffers by connection, of those that have any. */
  @GuardedBy("this")
  private final Map<Attributes, Long> byConnection = new IdentityHashMap<>();

  @GuardedBy("this")
  private final Set<Account> line = new LinkedHashSet<>();

  /** Those in line whose lists are small. */
  @GuardedBy("this")
  private final Set<Account> small = new LinkedHashSet<>();

  @GuardedBy("this")
  private long bytes;

  /**
   * A budget.
   *
   * @param bytesMax bytes of large lists in buffers, a quarter of it for one connection; a single
   *     larger list goes alone
   * @param queuesShort whether somebody waits for room in the streams' queues, where the lists of
   *     those in line are
   */
  WatchSendBudget(long bytesMax, BooleanSupplier queuesShort) {
    this.queuesShort = queuesShort;
    this.bytesMax = bytesMax;
    this.connectionBytesMax = bytesMax / 4;
  }

  /**
   * The part of one call, with nothing in it yet.
   *
   * @param connection the attributes that all calls of its connection have
   * @param onRoom has the call send again; any thread, doesn't block
   * @param hasQueued whether its stream has events queued
   */
  Account share(Attributes connection, Runnable onRoom, BooleanSupplier hasQueued) {
    return new Account(connection, onRoom, hasQueued);
  }

  private synchronized boolean enter(Account share, long size) {
    share.wanted = size;
    line.add(share);
    small.remove(share);
    if (next() != share) {
      if (size <= SMALL_BYTES) {
        small.add(share);
      }
      return false;
    }
    line.remove(share);
    bytes += size;
    byConnection.merge(share.connection, size, Long::sum);
    return true;
  }

  private void free(Account share, long size) {
    Account next;
    synchronized (this) {
      bytes -= size;
      byConnection.computeIfPresent(
          share.connection, (connection, held) -> held == size ? null : held - size);
      next = toWake();
    }
    wake(next);
  }

  private void pass(Account share, boolean stays) {
    Account next;
    synchronized (this) {
      if (!stays) {
        line.remove(share);
        small.remove(share);
      }
      next = toWake();
    }
    wake(next);
  }

  private boolean smallOnesWait() {
    return cloggedBytes.get() >= bytesMax;
  }

  /** Somebody in line who can go now; leaving it, that call wakes the next. */
  private synchronized @Nullable Account toWake() {
    return small.isEmpty() || smallOnesWait() ? next() : small.iterator().next();
  }

  /** The first in line whose connection may have more, if there is room for its list. */
  @GuardedBy("this")
  private @Nullable Account next() {
    Account first = first();
    return first != null && (bytes == 0 || bytes + first.wanted <= bytesMax) ? first : null;
  }

  /** The first in line whose connection may have more. */
  @GuardedBy("this")
  private @Nullable Account first() {
    for (Account share : line) {
      Long held = byConnection.get(share.connection);
      if (held == null || held + share.wanted <= connectionBytesMax) {
        return share;
      }
    }
    return null;
  }

  /** Whether somebody waits for what others have. */
  private synchronized boolean isShort() {
    return first() != null && next() == null;
  }

  private static void wake(@Nullable Account next) {
    if (next != null) {
      next.onRoom.run();
    }
  }

  /** What one call has of the budget. Thread: the call's event loop, but for {@link #wanted}. */
  final class Account implements LongPredicate {
    private final Attributes connection;
    private final Runnable onRoom;
    private final BooleanSupplier hasQueued;

    /** Size of the list that waits; guarded by the budget. */
    private long wanted;

    private long unwritten;

    /** This call's part of {@link #cloggedBytes}. */
    private long clogging;

    /** Runs while something is unwritten or clogging. */
    private @Nullable Future<?> deadline;

    /** This call may stand in line. */
    private boolean inLine;

    private boolean refused;

    private Account(Attributes connection, Runnable onRoom, BooleanSupplier hasQueued) {
      this.connection = connection;
      this.onRoom = onRoom;
      this.hasQueued = hasQueued;
    }

    /** Takes room for a list; if there is none, the call is woken when there may be. */
    @Override
    public boolean test(long size) {
      if (size <= WatchLimits.SMALL_BATCH_BYTES || (size <= SMALL_BYTES && !smallOnesWait())) {
        refused = false; // it may have asked for more just before
        return true;
      }
      inLine = true;
      refused = !enter(this, size);
      if (!refused) {
        unwritten += size;
        startDeadline();
      }
      return !refused;
    }

    /** The transport takes no more since a message of so many bytes. */
    void clogged(long size) {
      if (unwritten == 0 && clogging == 0) {
        clogging = READY_BYTES + size;
        cloggedBytes.addAndGet(clogging);
        startDeadline();
      }
    }

    private void startDeadline() {
      if (deadline == null) {
        long seconds = READ_SECONDS + unwritten / BYTES_PER_SECOND;
        deadline =
            CallAttributes.of(connection).schedule(this::passDeadline, seconds, TimeUnit.SECONDS);
      }
    }

    private void passDeadline() {
      deadline = null;
      Runnable hangUp = connection.get(CallAttributes.HANG_UP);
      boolean inTheWay = isShort() && (unwritten > 0 || smallOnesWait());
      // With a large list it holds up the queues of its connection's other calls, too.
      inTheWay |= queuesShort.getAsBoolean() && (unwritten > 0 || hasQueued.getAsBoolean());
      if (hangUp != null && inTheWay) {
        LOG.info("closed the connection of a client that does not read its watch responses");
        hangUp.run();
      } else {
        startDeadline();
      }
    }

    /** The transport has nothing left of what it got. */
    void written() {
      if (deadline != null) {
        deadline.cancel(false);
        deadline = null;
      }
      if (clogging > 0) {
        long before = cloggedBytes.getAndAdd(-clogging);
        clogging = 0;
        if (before >= bytesMax) {
          wake(toWake());
        }
      }
      if (unwritten > 0) {
        long size = unwritten;
        unwritten = 0;
        free(this, size);
      }
    }

    /** The call sends no more for now. It keeps its place if that is for want of room. */
    void pause() {
      if (inLine) {
        inLine = refused;
        refused = false;
        pass(this, inLine);
      }
    }
  }
}
