package io.tidemark.server.audit;

import com.codahale.metrics.Counter;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.clusterconfig.AuditLogConfig;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.common.flow.ClientAccount;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the lines of the audit log in order, on its own thread. The queue is bounded in bytes. A
 * line that does not fit or cannot be written is dropped and counted, and a later line gives the
 * number. A client gets only {@linkplain ClientAccount#isWithinShare its share} of the queue, so
 * that it cannot displace the lines of others. Thread-safe.
 */
public final class AuditLogWriter implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AuditLogWriter.class);

  /** The batch that is being written takes as much again. */
  private static final int MAX_QUEUE_BYTES = 4 << 20;

  private static final int CHUNK_BYTES = 64 << 10;
  private static final long SHUTDOWN_TIMEOUT_MILLIS = 5000;

  /** The destination of the lines. */
  @FunctionalInterface
  interface Output {
    /** Writes whole lines. May block. */
    void write(byte[] lines) throws IOException;

    default void close() throws IOException {}
  }

  private final Output output;
  private final int maxQueueBytes;
  private final Counter droppedTotal;
  private final Thread thread;

  @GuardedBy("this")
  private List<byte[]> queue = new ArrayList<>();

  @GuardedBy("this")
  private Map<String, Integer> bytesByClient = new HashMap<>();

  @GuardedBy("this")
  private int queueBytes;

  /** The dropped lines that the log does not mention yet. */
  @GuardedBy("this")
  private long unreported;

  @GuardedBy("this")
  private boolean closed;

  AuditLogWriter(Output output, int maxQueueBytes, Counter droppedTotal, String member) {
    this.output = output;
    this.maxQueueBytes = maxQueueBytes;
    this.droppedTotal = droppedTotal;
    this.thread = DaemonThreads.create("tidemark-" + member + "-audit", this::run);
    thread.start();
  }

  /**
   * Opens the output and starts the thread.
   *
   * @param droppedTotal counts the dropped lines
   */
  public static AuditLogWriter open(AuditLogConfig config, Counter droppedTotal, String member)
      throws IOException {
    return new AuditLogWriter(
        AuditLogFile.open(config, member), MAX_QUEUE_BYTES, droppedTotal, member);
  }

  /** Queues or drops a line. Does not block. */
  synchronized void add(String client, byte[] line) {
    int held = bytesByClient.getOrDefault(client, 0);
    if (closed
        || !ClientAccount.isWithinShare(held, (long) maxQueueBytes - queueBytes - line.length)) {
      drop(1);
      return;
    }
    bytesByClient.put(client, held + line.length);
    queueBytes += line.length;
    queue.add(line);
    notifyAll();
  }

  private synchronized void drop(int lines) {
    unreported += lines;
    droppedTotal.inc(lines);
  }

  private void run() {
    try {
      List<byte[]> batch;
      do {
        batch = takeBatch();
        write(batch);
        reportDropped();
      } while (!batch.isEmpty());
      output.close();
    } catch (IOException | InterruptedException e) {
      LOG.warn("failed to close the audit log", e);
    }
  }

  /** Waits for lines and takes all of them. Returns none only after {@link #close}. */
  private synchronized List<byte[]> takeBatch() throws InterruptedException {
    while (queue.isEmpty() && !closed) {
      wait();
    }
    List<byte[]> batch = queue;
    queue = new ArrayList<>();
    bytesByClient = new HashMap<>();
    queueBytes = 0;
    return batch;
  }

  private void write(List<byte[]> batch) {
    for (int next = 0; next < batch.size(); ) {
      int first = next;
      ByteArrayOutputStream chunk = new ByteArrayOutputStream();
      while (next < batch.size() && chunk.size() < CHUNK_BYTES) {
        chunk.writeBytes(batch.get(next++));
      }
      if (!tryWrite(chunk.toByteArray())) {
        drop(next - first);
      }
    }
  }

  private void reportDropped() {
    long lines;
    synchronized (this) {
      lines = unreported;
    }
    if (lines > 0 && tryWrite(AuditLine.of(json -> json.name("dropped").value(lines)))) {
      synchronized (this) {
        unreported -= lines;
      }
    }
  }

  private boolean tryWrite(byte[] lines) {
    try {
      output.write(lines);
      return true;
    } catch (IOException e) {
      LOG.atWarn().addKeyValue("error", e.toString()).log("failed to write the audit log");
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
      thread.join(SHUTDOWN_TIMEOUT_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (thread.isAlive()) {
      LOG.warn("the audit log may be incomplete: its output is blocked");
    }
  }
}
