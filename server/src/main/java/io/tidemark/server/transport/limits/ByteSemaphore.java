package io.tidemark.server.transport.limits;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.raftcore.concurrent.Futures;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * An asynchronous semaphore that limits the memory held by large requests, or by large responses,
 * across all client connections. Each connection has an {@link Account}, and each message holds its
 * bytes through a {@link Permit}. Waiters do not block a thread; they are called back on their
 * connection's event loop.
 *
 * <p>A message normally <i>reserves</i> its whole size from the capacity. Connections are served
 * round-robin, and the waiters of one connection in FIFO order. A connection's second and later
 * reservations must keep it within half of the capacity. A message of any size is granted when
 * nothing else is reserved.
 *
 * <p>Reservations are based on sizes that clients declare and may be held for a long time. A
 * message that cannot reserve may therefore <i>borrow</i>: it takes only the bytes that it needs
 * now from a separate pool, the <i>spare capacity</i>, ahead of other connections' waiters.
 *
 * <p>Stalled clients: a connection with a message that makes no progress is closed after 5 minutes,
 * after 5 seconds if there are waiters, or after 2 seconds if more than twice the capacity is in
 * use. Progress means 1 KiB within that time, or 32 KiB while another connection is waiting. In the
 * latter case a message must also complete within 30 seconds plus one second per 256 KiB that its
 * connection holds.
 *
 * <p>Thread-safe and non-blocking. All state is guarded by this object's monitor.
 */
public final class ByteSemaphore {
  // Timeouts are counted in checks, one per second, so that a pause of this process (GC, for
  // example) is not mistaken for a stalled client.
  private static final int STALLED_CHECKS = 300;
  private static final int STALLED_CHECKS_CONTENDED = 5;
  private static final int STALLED_CHECKS_OVERCOMMITTED = 2;
  private static final int SLOW_CHECKS = 30;
  private static final int SLOW_BYTES_PER_CHECK = 256 * 1024;

  /**
   * The bytes that a client must transfer within the timeout to not count as stalled; large enough
   * that keepalive pings do not qualify.
   */
  private static final int PROGRESS_BYTES = 1024;

  private static final int PROGRESS_BYTES_CONTENDED = 32 * 1024;

  private final long capacity;
  private final long spare;
  private final long sparePerAccount;

  /**
   * The connections that have messages waiting for bytes, in the order in which they are served.
   */
  @GuardedBy("this")
  private final Set<Account> waiting = new LinkedHashSet<>();

  @GuardedBy("this")
  private int waiters;

  @GuardedBy("this")
  private int reservations;

  @GuardedBy("this")
  private long used;

  /**
   * Bytes taken from the spare pool by messages that could not reserve their whole size; not
   * included in {@link #used}.
   */
  @GuardedBy("this")
  private long spareUsed;

  /** The semaphore's view of a client connection, in one direction: requests or responses. */
  public interface Link {
    /** Returns the connection's event loop, on which the other methods are called. */
    ScheduledExecutorService eventLoop();

    /** Returns the number of bytes transferred so far in this direction. */
    long transferredBytes();

    /**
     * Closes the connection because it makes too little progress while holding {@code heldBytes}.
     */
    void closeStalled(long heldBytes);
  }

  /**
   * Creates a semaphore.
   *
   * @param capacity the bytes from which messages reserve their whole size
   * @param spare a separate pool of bytes for messages that cannot reserve, which take only what
   *     they need to continue
   * @param sparePerAccount the maximum bytes that one connection may take from {@code spare}
   */
  public ByteSemaphore(long capacity, long spare, long sparePerAccount) {
    this.capacity = capacity;
    this.spare = spare;
    this.sparePerAccount = sparePerAccount;
  }

  /**
   * Creates the record of what a new connection holds and waits for. It need not be closed, but
   * every permit created from it must be released.
   */
  public Account newAccount(Link link) {
    return new Account(link);
  }

  /** Returns the number of messages that are waiting for bytes. */
  public synchronized int waiters() {
    return waiters;
  }

  /** Returns the bytes held by all messages, including those taken from the spare pool. */
  public synchronized long usedBytes() {
    return used + spareUsed;
  }

  /** Grants all waiting permits that now fit, and returns them. */
  @GuardedBy("this")
  private List<Permit> grant() {
    if (waiting.isEmpty()) {
      return List.of();
    }
    List<Permit> granted = new ArrayList<>();
    for (Permit next = nextWaiter(); next != null && fits(next); next = nextWaiter()) {
      Account account = next.account;
      next.dequeue();
      if (waiting.remove(account)) {
        waiting.add(account);
      }
      next.reserved = true;
      reservations++;
      account.reserved++;
      next.borrow(0);
      next.resize(next.requestedBytes);
      granted.add(next);
    }
    for (Account account : List.copyOf(waiting)) {
      for (Permit head = account.head(); head != null && canBorrow(head); head = account.head()) {
        head.dequeue();
        head.borrow(head.neededBytes);
        granted.add(head);
      }
    }
    return granted;
  }

  @GuardedBy("this")
  private @Nullable Permit nextWaiter() {
    for (Account account : waiting) {
      Permit head = account.queue.iterator().next();
      if (account.reserved == 0 || account.held + head.requestedBytes <= capacity / 2) {
        return head;
      }
    }
    return null;
  }

  @GuardedBy("this")
  private boolean fits(Permit permit) {
    return used + permit.requestedBytes <= capacity || (reservations == 0 && used <= capacity);
  }

  @GuardedBy("this")
  private boolean canBorrow(Permit permit) {
    long additional = permit.neededBytes - permit.borrowed;
    return spareUsed + additional <= spare
        && permit.account.borrowed + additional <= sparePerAccount;
  }

  /**
   * The held bytes and the waiting permits of one connection. Guarded by the semaphore's monitor.
   */
  public final class Account {
    private final Link link;
    private final Set<Permit> queue = new LinkedHashSet<>();

    /**
     * The permits of the messages that the client is currently sending or reading, oldest first.
     * Only these are checked for stalls.
     */
    private final Set<Permit> transfers = new LinkedHashSet<>();

    private long held;
    private long borrowed;
    private int reserved;
    private int suspensions;
    private boolean checking;
    private long checks;

    private Account(Link link) {
      this.link = link;
    }

    /**
     * Creates a permit that holds no bytes yet. Its message counts as stalled only if the whole
     * connection transfers too little.
     */
    public Permit newPermit() {
      return newPermit(link::transferredBytes, () -> {});
    }

    /**
     * Creates a permit that holds no bytes yet. Both callbacks run on the event loop.
     *
     * @param progress a byte count that grows while the client transfers this permit's message,
     *     used to detect a stalled client; must not block
     * @param onRejected runs if {@link #limitWaiters} rejects the permit
     */
    public Permit newPermit(LongSupplier progress, Runnable onRejected) {
      return new Permit(this, progress, onRejected);
    }

    /**
     * If more than {@code max} permits are waiting, rejects the newest waiter of the connection
     * that has the most. In a tie, this connection is chosen.
     */
    public void limitWaiters(int max) {
      Permit newest;
      synchronized (ByteSemaphore.this) {
        if (waiters <= max) {
          return;
        }
        Account longest = this;
        for (Account other : waiting) {
          longest = other.queue.size() > longest.queue.size() ? other : longest;
        }
        newest = longest.queue.stream().reduce((older, newer) -> newer).orElseThrow();
        newest.dequeue();
      }
      newest.account.runOnEventLoop(newest.onRejected, 0);
    }

    private @Nullable Permit head() {
      return queue.isEmpty() ? null : queue.iterator().next();
    }

    /**
     * Stops checking this connection for a stalled client until {@code work} completes, because the
     * server rather than the client causes the delay.
     */
    public void suspendChecksDuring(CompletionStage<?> work) {
      addSuspensions(1);
      Futures.whenComplete(work, (result, failure) -> addSuspensions(-1));
    }

    private void addSuspensions(int delta) {
      synchronized (ByteSemaphore.this) {
        suspensions += delta;
      }
    }

    private void scheduleCheck() {
      runOnEventLoop(this::check, 1);
    }

    private void check() {
      long heldBytes;
      boolean stalled;
      synchronized (ByteSemaphore.this) {
        checking = !transfers.isEmpty();
        if (!checking) {
          return;
        }
        checks += suspensions > 0 ? 0 : 1;
        stalled = isStalled() || isTooSlow();
        heldBytes = held + borrowed;
      }
      if (stalled) {
        link.closeStalled(heldBytes);
      } else {
        scheduleCheck();
      }
    }

    @GuardedBy("ByteSemaphore.this")
    private boolean isStalled() {
      int progressBytes = hasOtherWaiters() ? PROGRESS_BYTES_CONTENDED : PROGRESS_BYTES;
      for (Permit permit : transfers) {
        long transferred = permit.progress.getAsLong();
        if (suspensions > 0 || transferred - permit.transferredAtProgress >= progressBytes) {
          permit.transferredAtProgress = transferred;
          permit.progressCheck = checks;
        } else if (checks - permit.progressCheck >= maxStalledChecks()) {
          return true;
        }
      }
      return false;
    }

    @GuardedBy("ByteSemaphore.this")
    private boolean hasOtherWaiters() {
      return waiters > queue.size();
    }

    @GuardedBy("ByteSemaphore.this")
    private int maxStalledChecks() {
      if (used > 2 * capacity) {
        return STALLED_CHECKS_OVERCOMMITTED;
      }
      return waiters > 0 ? STALLED_CHECKS_CONTENDED : STALLED_CHECKS;
    }

    @GuardedBy("ByteSemaphore.this")
    private boolean isTooSlow() {
      long age = checks - transfers.iterator().next().firstCheck;
      return hasOtherWaiters() && age > SLOW_CHECKS + (held + borrowed) / SLOW_BYTES_PER_CHECK;
    }

    private void runOnEventLoop(Runnable task, long delaySeconds) {
      try {
        var unused = link.eventLoop().schedule(task, delaySeconds, TimeUnit.SECONDS);
      } catch (RejectedExecutionException stopping) {
        // The event loop is shutting down and has closed its connections.
      }
    }
  }

  /** A reusable claim on the bytes of one message at a time. Guarded by the semaphore's monitor. */
  public final class Permit {
    private final Account account;
    private final LongSupplier progress;
    private final Runnable onRejected;
    private volatile Runnable onGranted = () -> {};
    private long requestedBytes;
    private long neededBytes;
    private long bytes;
    private long borrowed;
    private boolean reserved;
    private long firstCheck;
    private long progressCheck;
    private long transferredAtProgress;

    private Permit(Account account, LongSupplier progress, Runnable onRejected) {
      this.account = account;
      this.progress = progress;
      this.onRejected = onRejected;
    }

    /**
     * Returns whether the message's whole size is reserved; false while it waits or only uses the
     * spare pool.
     */
    public boolean isReserved() {
      synchronized (ByteSemaphore.this) {
        return reserved;
      }
    }

    /**
     * Reserves the message's whole {@code size} or, failing that, takes {@code neededNow} bytes
     * from the spare pool, unless this permit already has either. A waiter that calls again keeps
     * its place in the queue.
     *
     * @param onGranted runs on the event loop if the bytes are granted later; may still run after
     *     {@link #release}
     * @return true if the permit has the bytes now, false if it was queued
     */
    public boolean reserve(long size, long neededNow, Runnable onGranted) {
      List<Permit> granted;
      boolean now;
      synchronized (ByteSemaphore.this) {
        if (reserved || neededNow <= borrowed) {
          return true;
        }
        this.onGranted = onGranted;
        requestedBytes = size;
        neededBytes = neededNow;
        waiters += account.queue.add(this) ? 1 : 0;
        waiting.add(account);
        granted = grant();
        now = granted.remove(this);
      }
      granted.forEach(Permit::notifyGranted);
      return now;
    }

    /** Sets the held bytes to exactly {@code size}, even if that exceeds the capacity. */
    public void hold(long size) {
      List<Permit> granted;
      synchronized (ByteSemaphore.this) {
        if (borrowed > 0) {
          borrow(size);
        } else {
          resize(size);
        }
        granted = grant();
      }
      granted.forEach(Permit::notifyGranted);
    }

    /**
     * Starts checking that the client keeps sending or reading this permit's message. If it stalls,
     * its connection is closed.
     */
    public void beginTransfer() {
      boolean first;
      synchronized (ByteSemaphore.this) {
        firstCheck = account.checks;
        progressCheck = account.checks;
        account.transfers.remove(this);
        account.transfers.add(this);
        first = !account.checking;
        account.checking = true;
      }
      if (first) {
        account.scheduleCheck();
      }
    }

    /**
     * Stops checking whether the client has stalled on this permit's message, but keeps its bytes.
     */
    public void endTransfer() {
      synchronized (ByteSemaphore.this) {
        account.transfers.remove(this);
      }
    }

    /** Releases the held bytes and leaves the wait queue. The permit can then be reused. */
    public void release() {
      List<Permit> granted;
      synchronized (ByteSemaphore.this) {
        dequeue();
        account.transfers.remove(this);
        resize(0);
        borrow(0);
        if (reserved) {
          reserved = false;
          reservations--;
          account.reserved--;
        }
        granted = grant();
      }
      granted.forEach(Permit::notifyGranted);
    }

    private void dequeue() {
      synchronized (ByteSemaphore.this) {
        waiters -= account.queue.remove(this) ? 1 : 0;
        if (account.queue.isEmpty()) {
          waiting.remove(account);
        }
      }
    }

    private void resize(long size) {
      synchronized (ByteSemaphore.this) {
        used += size - bytes;
        account.held += size - bytes;
        bytes = size;
      }
    }

    private void borrow(long size) {
      synchronized (ByteSemaphore.this) {
        spareUsed += size - borrowed;
        account.borrowed += size - borrowed;
        borrowed = size;
      }
    }

    private void notifyGranted() {
      account.runOnEventLoop(onGranted, 0);
    }
  }
}
