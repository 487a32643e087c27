package io.tidemark.server.rpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.concurrent.OnDemandTimer;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Closes a connection whose client has stopped sending a request or reading a response while others
 * wait for the memory that it holds. A transfer has stalled if it advances by less than 32 KiB in 5
 * seconds, or lasts longer than 30 seconds plus one second per 256 KiB of the connection's
 * transfers. A client that delays no waiter may take any time.
 *
 * <p>Thread-safe. All callbacks run on the connection's event loop.
 */
public final class StallDetector {
  /** The progress of a transfer that is waiting for the server and not for the client. */
  public static final long NOTHING_TO_TRANSFER = -1;

  // Timeouts are counted in checks, one per second, so that a pause of this process (GC, for
  // example) is not mistaken for a stalled client.
  private static final int STALLED_CHECKS = 5;
  private static final int PROGRESS_BYTES = 32 * 1024;
  private static final int SLOW_CHECKS = 30;
  private static final int SLOW_BYTES_PER_CHECK = 256 * 1024;

  private final OnDemandTimer timer;
  private final Runnable closeConnection;

  @GuardedBy("this")
  private final Set<Transfer> transfers = new LinkedHashSet<>();

  public StallDetector(ScheduledExecutorService eventLoop, Runnable closeConnection) {
    this.timer = new OnDemandTimer(eventLoop, Duration.ofSeconds(1), this::check);
    this.closeConnection = closeConnection;
  }

  /**
   * Starts checking that the client keeps sending or reading a message.
   *
   * @param bytes the size of the message
   * @param progress a byte count that grows while the client transfers the message, or {@link
   *     #NOTHING_TO_TRANSFER}
   * @param delaysOthers whether others are waiting for the memory that the message holds
   */
  public synchronized Transfer begin(
      long bytes, LongSupplier progress, BooleanSupplier delaysOthers) {
    Transfer transfer = new Transfer(bytes, progress, delaysOthers);
    transfers.add(transfer);
    scheduleCheck();
    return transfer;
  }

  private void scheduleCheck() {
    try {
      timer.arm();
    } catch (RejectedExecutionException stopping) {
      // The event loop is shutting down and has closed its connections.
    }
  }

  private void check() {
    List<Transfer> current;
    synchronized (this) {
      current = List.copyOf(transfers);
    }
    long bytes = current.stream().mapToLong(transfer -> transfer.bytes).sum();
    for (Transfer transfer : current) {
      if (transfer.hasStalled(bytes) && transfer.delaysOthers.getAsBoolean()) {
        closeConnection.run();
        return;
      }
    }
    if (!current.isEmpty()) {
      scheduleCheck();
    }
  }

  /** A message that the client is sending or reading. Its counters belong to the event loop. */
  public final class Transfer {
    private final long bytes;
    private final LongSupplier progress;
    private final BooleanSupplier delaysOthers;
    private int checks;
    private int checksWithoutProgress;
    private long lastProgress = NOTHING_TO_TRANSFER;

    private Transfer(long bytes, LongSupplier progress, BooleanSupplier delaysOthers) {
      this.bytes = bytes;
      this.progress = progress;
      this.delaysOthers = delaysOthers;
    }

    /** Stops checking this transfer. */
    public void end() {
      synchronized (StallDetector.this) {
        transfers.remove(this);
      }
    }

    private boolean hasStalled(long connectionBytes) {
      long transferred = progress.getAsLong();
      if (transferred == NOTHING_TO_TRANSFER) {
        checks = 0;
        checksWithoutProgress = 0;
        return false;
      }
      checksWithoutProgress++;
      if (checks++ == 0) {
        lastProgress = transferred;
      } else if (transferred - lastProgress >= PROGRESS_BYTES) {
        lastProgress = transferred;
        checksWithoutProgress = 0;
      }
      return checksWithoutProgress >= STALLED_CHECKS
          || checks > SLOW_CHECKS + connectionBytes / SLOW_BYTES_PER_CHECK;
    }
  }
}
