package io.tidemark.server.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Priority;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * A limit on one kind of memory that all clients share, such as the {@linkplain #pool pool} or the
 * buffers of unsent responses. Each connection has an {@link Account}, and each call holds its
 * bytes through a {@link Permit}.
 *
 * <p><b>Shares.</b> A client, however many connections it has, may take bytes while it is
 * {@linkplain Priority#isWithinShare within its share}, which depends on its priority.
 *
 * <p><b>Reserve.</b> Beyond that, there is a reserve. A connection may hold a small part of what is
 * left of it: 1/4, 1/16 or 1/64 for high, normal or low priority. It keeps a connection usable
 * whose client has used up its share, or which has yet to log in.
 *
 * <p><b>Long-lived bytes.</b> {@linkplain #newLongLivedAccount These} have shares of their own, and
 * leave an eighth of the capacity and half of the reserve to the others.
 *
 * <p><b>Waiting.</b> A permit that gets no bytes either fails or waits, without a thread. The
 * client that holds the least for its priority is served first, and among its connections the one
 * that holds the least (weighted max-min fairness). A connection's permits are served in FIFO
 * order.
 *
 * <p>Thread-safe and non-blocking. All state is guarded by this object's monitor.
 */
public final class Budget {
  /** The largest permit that counts as {@linkplain Account#newEssentialPermit essential}. */
  public static final int MAX_ESSENTIAL_BYTES = 16 * 1024;

  /** A connection may hold its priority's weight, divided by this, of the free reserve. */
  private static final int RESERVE_DIVISOR = 64;

  /** A message may have doubled, and grown by this much, while it waited for its bytes. */
  private static final int GRANT_TOLERANCE_BYTES = 32 * 1024;

  private final long capacity;
  private final long reserve;
  private final Usage usage;

  /** The waiting permits of each flow on each connection. No set is empty. */
  @GuardedBy("this")
  private final Map<Holder, Set<Permit>> waiters = new LinkedHashMap<>();

  @GuardedBy("this")
  private long used;

  @GuardedBy("this")
  private long usedReserve;

  /** The part of {@link #used} that is long-lived. */
  @GuardedBy("this")
  private long usedLongLived;

  /** The number of accounts that hold bytes. */
  @GuardedBy("this")
  private int holders;

  private record Holder(Flow flow, Account account) {}

  /**
   * Creates a budget with a reserve of another quarter.
   *
   * @param capacity the limit in bytes, without the reserve
   * @param usage the quantity in which each client's account counts the bytes that it holds
   */
  public Budget(long capacity, Usage usage) {
    this(capacity, capacity / 4, usage);
  }

  private Budget(long capacity, long reserve, Usage usage) {
    this.reserve = reserve;
    this.capacity = capacity;
    this.usage = usage;
  }

  /**
   * Creates the budget for connections, calls and watchers, with a reserve of another sixteenth.
   */
  public static Budget pool(long capacity) {
    return new Budget(capacity, capacity / 16, Usage.CALL_BYTES);
  }

  /**
   * Creates the account of a connection. It need not be closed, but its permits must be released.
   *
   * @param eventLoop the connection's event loop, which runs the callbacks of its permits
   */
  public Account newAccount(ScheduledExecutorService eventLoop) {
    return new Account(eventLoop, false);
  }

  /**
   * Creates an account for bytes that a client may hold for as long as it wants. Its permits never
   * wait.
   */
  public Account newLongLivedAccount(ScheduledExecutorService eventLoop) {
    return new Account(eventLoop, true);
  }

  /** Returns the capacity that long-lived bytes leave to the others. */
  public synchronized long shortLivedCapacity() {
    return capacity - usedLongLived;
  }

  /** Returns the bytes that are neither long-lived nor from the reserve. */
  public synchronized long shortLivedBytes() {
    return used - usedLongLived;
  }

  /**
   * Returns the bytes that new connections may take. They get a sixteenth more than other
   * long-lived bytes, so that a new client can make short calls when no stream fits any longer.
   */
  public synchronized long bytesForConnections() {
    return Math.min(capacity - capacity / 16 - usedLongLived, capacity + reserve - used);
  }

  public long capacity() {
    return capacity;
  }

  /** Returns the bytes that all permits hold, including those of the reserve. */
  public synchronized long usedBytes() {
    return used + usedReserve;
  }

  /** Returns the number of waiting permits. */
  public synchronized int waiters() {
    return waiters.values().stream().mapToInt(Set::size).sum();
  }

  /** Gives the waiting permits their bytes, in order, until one does not fit. */
  @GuardedBy("this")
  private void grantWaiters(@Nullable Permit caller) {
    for (Permit next = nextWaiter(); next != null && next.grant(false); next = nextWaiter()) {
      if (next != caller) {
        next.notifyGranted();
      }
    }
  }

  @GuardedBy("this")
  private @Nullable Permit nextWaiter() {
    if (waiters.isEmpty()) {
      return null;
    }
    Permit next = null;
    for (Set<Permit> queue : waiters.values()) {
      Permit head = queue.iterator().next();
      next = next == null || next.holdsMoreThan(head) ? head : next;
      if (next.clientBytes() == 0) {
        break;
      }
    }
    return next;
  }

  /** What one connection holds. Guarded by the budget's monitor. */
  public final class Account {
    private final ScheduledExecutorService eventLoop;
    private final boolean longLived;
    private long bytes;
    private long reserveBytes;

    private Account(ScheduledExecutorService eventLoop, boolean longLived) {
      this.eventLoop = eventLoop;
      this.longLived = longLived;
    }

    public long bytes() {
      synchronized (Budget.this) {
        return bytes;
      }
    }

    /** Creates a permit that holds no bytes yet. */
    public Permit newPermit(Flow flow) {
      return new Permit(this, flow, false);
    }

    /**
     * Creates a permit for a health probe, a login or lease keep-alives. Up to 16 KiB, it uses the
     * reserve at high priority, and a connection can have one such permit until twice the reserve
     * is in use.
     */
    public Permit newEssentialPermit(Flow flow) {
      return new Permit(this, flow, true);
    }
  }

  /** A reusable claim on bytes. Guarded by the budget's monitor. */
  public final class Permit {
    private final Account account;
    private final boolean essential;
    private Flow flow;
    private long bytes;

    /** The part of {@link #bytes} that is from the reserve. */
    private long reserveBytes;

    private long awaitedBytes;

    /** Null unless the permit is waiting or is about to be notified. */
    private @Nullable Runnable onGranted;

    private Permit(Account account, Flow flow, boolean essential) {
      this.account = account;
      this.flow = flow;
      this.essential = essential;
    }

    /** Adds bytes if the client's share or the reserve has room for them. Never waits. */
    public boolean tryAdd(long additional) {
      synchronized (Budget.this) {
        return tryAdd(additional, flow.priority());
      }
    }

    /** Like {@link #tryAdd(long)}, with the share of another priority than the flow's. */
    public boolean tryAdd(long additional, Priority priority) {
      synchronized (Budget.this) {
        long free = capacity - used;
        if (account.longLived) {
          free = Math.min(free, capacity - capacity / 8 - usedLongLived);
        }
        if (priority.isWithinShare(clientBytes(), free - additional)) {
          add(additional, 0);
          return true;
        }
        return tryAddFromReserve(additional, priority);
      }
    }

    /** Adds as many of these bytes as leave a third of what is free, and returns their number. */
    public long addUpTo(long wanted) {
      synchronized (Budget.this) {
        long added = Math.max(0, Math.min(wanted, (capacity - used) * 2 / 3));
        add(added, 0);
        return added;
      }
    }

    /** Sets the held bytes, unless there is no room for an increase. Never waits. */
    public boolean tryResize(long size) {
      synchronized (Budget.this) {
        if (size > bytes) {
          return tryAdd(size - bytes);
        }
        hold(size);
        return true;
      }
    }

    private boolean tryAddFromReserve(long additional, Priority priority) {
      synchronized (Budget.this) {
        boolean privileged = essential && bytes + additional <= MAX_ESSENTIAL_BYTES;
        int weight = (privileged ? Priority.HIGH : priority).weight();
        long available = account.longLived ? reserve / 2 : reserve;
        long limit = (available - usedReserve) * weight / RESERVE_DIVISOR;
        boolean guaranteed =
            privileged && account.reserveBytes == reserveBytes && usedReserve <= 2 * available;
        if (account.reserveBytes + additional > limit && !guaranteed) {
          return false;
        }
        add(additional, additional);
        return true;
      }
    }

    /**
     * Acquires the bytes of one message, or waits for them. A message of any size is granted if
     * half of the capacity is free and its client holds nothing. A permit that has been granted
     * about as many bytes succeeds at once, and one that is waiting keeps its place.
     *
     * @param callback runs on the event loop if the bytes are granted later; may still run after
     *     {@link #release}
     * @return true if the permit has the bytes now, false if it waits
     */
    public boolean acquire(long size, Runnable callback) {
      synchronized (Budget.this) {
        if (bytes > 0) {
          boolean covered = size <= 2 * bytes + GRANT_TOLERANCE_BYTES;
          hold(covered ? size : 0);
          if (covered) {
            return true;
          }
        }
        awaitedBytes = size;
        if (waiters.isEmpty() && grant(true)) {
          return true;
        }
        onGranted = callback;
        waiters.computeIfAbsent(holder(), absent -> new LinkedHashSet<>()).add(this);
        grantWaiters(this);
        if (bytes == 0 && tryAddFromReserve(size, flow.priority())) {
          dequeue();
          grantWaiters(null);
        }
        if (bytes > 0) {
          onGranted = null;
        }
        return bytes > 0;
      }
    }

    private boolean grant(boolean orFromReserve) {
      synchronized (Budget.this) {
        long free = capacity - used - Math.min(awaitedBytes, capacity / 2);
        if (flow.priority().isWithinShare(clientBytes(), free)) {
          add(awaitedBytes, 0);
        } else if (!orFromReserve || !tryAddFromReserve(awaitedBytes, flow.priority())) {
          return false;
        }
        dequeue();
        return true;
      }
    }

    /** Stops waiting and sets the held bytes, even if that exceeds the capacity. */
    public void hold(long size) {
      synchronized (Budget.this) {
        dequeue();
        onGranted = null;

        long freedReserve = Math.max(0, Math.min(reserveBytes, bytes - size));
        add(size - bytes, -freedReserve);

        grantWaiters(null);
        // What a connection returns to the reserve goes to its own next waiter.
        Set<Permit> queue = freedReserve == 0 || waiters.isEmpty() ? null : waiters.get(holder());
        Permit next = queue == null ? null : queue.iterator().next();
        if (next != null && next.tryAddFromReserve(next.awaitedBytes, flow.priority())) {
          next.dequeue();
          next.notifyGranted();
          grantWaiters(null);
        }
      }
    }

    /** Stops waiting and releases the held bytes. */
    public void release() {
      hold(0);
    }

    /** Charges this permit to another flow from now on, with the bytes that it holds. */
    public void setFlow(Flow other) {
      synchronized (Budget.this) {
        if (other.equals(flow)) {
          return;
        }
        boolean waiting = dequeue();
        flow.client().add(usage(), -bytes);
        flow = other;
        flow.client().add(usage(), bytes);
        if (waiting) {
          waiters.computeIfAbsent(holder(), absent -> new LinkedHashSet<>()).add(this);
        }
        grantWaiters(null);
      }
    }

    public ClientAccount client() {
      synchronized (Budget.this) {
        return flow.client();
      }
    }

    public long budgetCapacity() {
      return capacity;
    }

    public long bytes() {
      synchronized (Budget.this) {
        return bytes;
      }
    }

    /**
     * Returns whether a permit is waiting whose client or connection holds no more than this one's,
     * and this connection holds at least half as much as the average one.
     */
    public boolean delaysWaiter() {
      synchronized (Budget.this) {
        Permit next = nextWaiter();
        return next != null
            && !next.holdsMoreThan(this)
            && 2 * account.bytes * holders >= usedBytes();
      }
    }

    private boolean holdsMoreThan(Permit other) {
      return flow.client() == other.flow.client()
          ? account.bytes > other.account.bytes
          : clientBytes() * other.flow.priority().weight()
              > other.clientBytes() * flow.priority().weight();
    }

    private long clientBytes() {
      return flow.client().get(usage());
    }

    private Usage usage() {
      return account.longLived ? Usage.LONG_LIVED_BYTES : usage;
    }

    private Holder holder() {
      return new Holder(flow, account);
    }

    private void add(long additional, long fromReserve) {
      synchronized (Budget.this) {
        bytes += additional;
        holders -= Long.signum(account.bytes);
        account.bytes += additional;
        holders += Long.signum(account.bytes);
        flow.client().add(usage(), additional);
        reserveBytes += fromReserve;
        account.reserveBytes += fromReserve;
        usedReserve += fromReserve;
        used += additional - fromReserve;
        usedLongLived += account.longLived ? additional - fromReserve : 0;
      }
    }

    /** Leaves the waiters, and returns whether the permit was among them. */
    private boolean dequeue() {
      synchronized (Budget.this) {
        Set<Permit> queue = onGranted == null ? null : waiters.get(holder());
        if (queue == null || !queue.remove(this)) {
          return false;
        }
        if (queue.isEmpty()) {
          waiters.remove(holder());
        }
        return true;
      }
    }

    private void notifyGranted() {
      Runnable callback = onGranted;
      onGranted = null;
      try {
        if (callback != null) {
          account.eventLoop.execute(callback);
        }
      } catch (RejectedExecutionException stopping) {
        // The event loop is shutting down and has closed its connections.
      }
    }
  }
}
