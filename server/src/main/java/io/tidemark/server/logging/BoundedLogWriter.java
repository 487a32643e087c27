package io.tidemark.server.logging;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.concurrent.DaemonThreads;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes lines to one output of the operational or the audit log, in order and on a thread of its
 * own, so that a stalled disk or a full pipe blocks no other thread and no other output.
 *
 * <p>The queue is bounded in bytes. The method that adds a line determines what is dropped when it
 * is full. Lines that the output fails to write are dropped too. Dropped lines are counted, and the
 * next write begins with a line that gives their number. Thread-safe.
 */
public final class BoundedLogWriter implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BoundedLogWriter.class);

  /** A batch ends with the line that reaches this size. It no longer counts as queued. */
  private static final int BATCH_BYTES = 64 << 10;

  private static final long CLOSE_TIMEOUT_MILLIS = 5000;

  /** The destination of the lines. Only the writer's thread calls it. */
  @FunctionalInterface
  public interface Output {
    /** Writes whole lines, and does not retain the list. May block. */
    void write(List<byte[]> lines) throws IOException;

    default void close() throws IOException {}
  }

  @SuppressWarnings("ArrayRecordComponent") // Lines are never compared.
  private record Line(byte[] bytes, @Nullable Share share) {}

  /** The queued bytes of one client. */
  private static final class Share {
    final String client;
    long bytes;

    Share(String client) {
      this.client = client;
    }
  }

  private final String name;
  private final Output output;
  private final int maxQueuedBytes;
  private final LongConsumer dropCounter;
  private final LongFunction<byte[]> dropReport;
  private final Thread thread;

  @GuardedBy("this")
  private final Queue<Line> queue = new ArrayDeque<>();

  /** Only the clients that have lines in the queue. */
  @GuardedBy("this")
  private final Map<String, Share> shares = new HashMap<>();

  @GuardedBy("this")
  private long queuedBytes;

  @GuardedBy("this")
  private long unreportedDrops;

  @GuardedBy("this")
  private boolean writing;

  @GuardedBy("this")
  private boolean closed;

  /**
   * Starts the thread, which runs until {@link #close} or the exit of the process.
   *
   * @param name names the log in warnings, for example {@code audit log}
   * @param dropCounter receives numbers of dropped lines; must not block
   * @param dropReport returns the line that reports a number of dropped lines
   */
  public BoundedLogWriter(
      String name,
      String threadName,
      Output output,
      int maxQueuedBytes,
      LongConsumer dropCounter,
      LongFunction<byte[]> dropReport) {
    this.name = name;
    this.output = output;
    this.maxQueuedBytes = maxQueuedBytes;
    this.dropCounter = dropCounter;
    this.dropReport = dropReport;
    this.thread = DaemonThreads.create(threadName, this::run);
    thread.start();
  }

  /**
   * Queues a line, and drops the oldest ones that no longer fit. A line that exceeds the limit by
   * itself is the only one in the queue. Does not block.
   */
  synchronized void addDroppingOldest(byte[] line) {
    while (queuedBytes + line.length > maxQueuedBytes && !queue.isEmpty()) {
      var unused = dequeue();
      drop(1);
    }
    enqueue(new Line(line, null));
  }

  /**
   * Queues a line, or drops it if its client has queued more than eight times what is still free.
   * No client can therefore displace the lines of another. Does not block.
   */
  public synchronized void addWithinShare(String client, byte[] line) {
    Share share = shares.getOrDefault(client, new Share(client));
    if (closed || share.bytes / 8 > maxQueuedBytes - queuedBytes - line.length) {
      drop(1);
      return;
    }
    share.bytes += line.length;
    shares.put(client, share);
    enqueue(new Line(line, share));
  }

  private synchronized void enqueue(Line line) {
    queuedBytes += line.bytes().length;
    queue.add(line);
    notifyAll();
  }

  private synchronized byte[] dequeue() {
    Line line = queue.remove();
    queuedBytes -= line.bytes().length;
    Share share = line.share();
    if (share != null) {
      share.bytes -= line.bytes().length;
      if (share.bytes == 0) {
        shares.remove(share.client);
      }
    }
    return line.bytes();
  }

  private synchronized void drop(int lines) {
    unreportedDrops += lines;
    dropCounter.accept(lines);
  }

  /**
   * Waits until all lines are written, or until a {@link System#nanoTime} deadline. Allocates
   * nothing.
   */
  synchronized void flush(long deadlineNanos) {
    try {
      while ((writing || !queue.isEmpty()) && deadlineNanos - System.nanoTime() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    // Reused, so that the last lines can still be written when the heap is exhausted.
    List<byte[]> batch = new ArrayList<>(1024);
    try {
      while (true) {
        report(takeBatch(batch));
        if (batch.isEmpty()) {
          break;
        }
        if (!tryWrite(batch)) {
          drop(batch.size());
        }
        batch.clear();
      }
      output.close();
    } catch (IOException | InterruptedException e) {
      LOG.warn("failed to close the " + name, e);
    }
  }

  /**
   * Waits for lines, and moves the oldest into a batch, which stays empty only after {@link
   * #close}. Returns the number of lines that were dropped up to then and are not reported yet.
   */
  private synchronized long takeBatch(List<byte[]> batch) throws InterruptedException {
    while (queue.isEmpty() && !closed) {
      writing = false;
      notifyAll();
      wait();
    }
    writing = true;
    for (long bytes = 0; bytes < BATCH_BYTES && !queue.isEmpty(); ) {
      byte[] line = dequeue();
      batch.add(line);
      bytes += line.length;
    }
    return unreportedDrops;
  }

  private void report(long drops) {
    if (drops > 0 && tryWrite(List.of(dropReport.apply(drops)))) {
      synchronized (this) {
        unreportedDrops -= drops;
      }
    }
  }

  private boolean tryWrite(List<byte[]> lines) {
    try {
      output.write(lines);
      return true;
    } catch (IOException e) {
      LOG.atWarn().addKeyValue("error", e.toString()).log("failed to write the " + name);
      return false;
    }
  }

  /** Writes the queued lines and closes the output. Gives up after five seconds. */
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
      notifyAll();
    }
    try {
      thread.join(CLOSE_TIMEOUT_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (thread.isAlive()) {
      LOG.warn("the " + name + " may be incomplete: its output is blocked");
    }
  }
}
