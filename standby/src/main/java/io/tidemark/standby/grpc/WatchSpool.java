package io.tidemark.standby.grpc;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.CodedOutputStream;
import io.tidemark.api.logpb.StandbyCommand.Follow;
import io.tidemark.standby.cluster.SourceWatch;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The revisions that a standby has received and not yet proposed: the first megabyte in memory, and
 * the rest in a file. The backlog of a slow or loading standby thus waits here, and not in its
 * source. For one writer and one reader; blocks.
 */
final class WatchSpool implements AutoCloseable {
  /** The limit of the queue in memory, and of what one call takes from the file. */
  private static final int MEMORY_BYTES = 1 << 20;

  /** What a parsed response takes besides its bytes. */
  private static final int OVERHEAD_BYTES = 512;

  private final long maxFileBytes;

  /** Unlike a channel, it survives the interrupt of a thread. */
  @GuardedBy("this")
  private final RandomAccessFile file;

  /** These are older than those in the file. */
  @GuardedBy("this")
  private final List<Follow> inMemory = new ArrayList<>();

  @GuardedBy("this")
  private long memoryBytes;

  @GuardedBy("this")
  private long readPosition;

  @GuardedBy("this")
  private long writePosition;

  @GuardedBy("this")
  private @Nullable RuntimeException end;

  /** Takes over an empty file, whose space is released by {@link #close} or by a crash. */
  WatchSpool(Path path, long maxFileBytes) throws IOException {
    this.maxFileBytes = maxFileBytes;
    this.file = new RandomAccessFile(path.toFile(), "rw");
    Files.delete(path);
  }

  /**
   * Appends revisions.
   *
   * @throws SourceWatch.Broken if the spool is full
   */
  synchronized void add(Follow revisions) throws IOException {
    int size = revisions.getSerializedSize();
    if (writePosition == 0 && memoryBytes < MEMORY_BYTES) {
      inMemory.add(revisions);
      memoryBytes += OVERHEAD_BYTES + size;
    } else if (writePosition + size > maxFileBytes) {
      throw new SourceWatch.Broken(
          "the standby is more than %d bytes behind".formatted(maxFileBytes));
    } else {
      byte[] bytes = ByteBuffer.allocate(Integer.BYTES + size).putInt(size).array();
      revisions.writeTo(CodedOutputStream.newInstance(bytes, Integer.BYTES, size));
      file.seek(writePosition);
      file.write(bytes);
      writePosition += bytes.length;
    }
    notifyAll();
  }

  /** Makes the reader fail once it has taken everything. */
  synchronized void end(RuntimeException failure) {
    end = failure;
    notifyAll();
  }

  /** See {@link SourceWatch#take}. */
  synchronized List<Follow> take(Duration timeout) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (inMemory.isEmpty() && writePosition == 0) {
      if (end != null) {
        throw end;
      }
      if (deadline - System.nanoTime() <= 0) {
        return List.of();
      }
      TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
    }
    if (inMemory.isEmpty()) {
      readFromFile();
    }
    List<Follow> taken = List.copyOf(inMemory);
    inMemory.clear();
    memoryBytes = 0;
    return taken;
  }

  @GuardedBy("this")
  private void readFromFile() throws IOException {
    file.seek(readPosition);
    while (readPosition < writePosition && memoryBytes < MEMORY_BYTES) {
      byte[] bytes = new byte[file.readInt()];
      file.readFully(bytes);
      inMemory.add(Follow.parseFrom(bytes));
      memoryBytes += OVERHEAD_BYTES + bytes.length;
      readPosition += Integer.BYTES + bytes.length;
    }
    if (readPosition == writePosition) {
      file.setLength(0);
      readPosition = 0;
      writePosition = 0;
    }
  }

  @Override
  public synchronized void close() throws IOException {
    file.close();
  }
}
