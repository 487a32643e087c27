package io.tidemark.raftcore.ratis.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.io.DurableFiles;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the index up to which the Raft log has been fsynced.
 *
 * <p>A torn write and later corruption of an acknowledged entry can leave the same bytes in the
 * log. Recovery needs this index to distinguish the two, and to detect that the end of the log is
 * missing.
 *
 * <p>The index is written after each fsync of the log, before the entries are acknowledged. The
 * file itself is fsynced only when a segment is closed, because an fsync per write would double the
 * latency. The index is therefore exact after a process crash, and a lower bound that covers the
 * closed segments after a power failure.
 *
 * <p>Thread-safe; guarded by this object's lock. Blocks on disk I/O.
 */
public final class DurableIndexFile implements AutoCloseable {
  static final String FILE_NAME = "durable-index";

  private static final Logger LOG = LoggerFactory.getLogger(DurableIndexFile.class);
  private static final byte VERSION = 1;
  private static final int FILE_BYTES = 1 + Long.BYTES + Integer.BYTES;

  private final Path path;

  /** Not a FileChannel, which would be closed if the log worker were interrupted. */
  @GuardedBy("this")
  private @Nullable RandomAccessFile file;

  @GuardedBy("this")
  private boolean closed;

  /** Locates the file in the directory of the log segments. The first write opens it. */
  public DurableIndexFile(Path logDirectory) {
    this.path = logDirectory.resolve(FILE_NAME);
  }

  Path path() {
    return path;
  }

  /**
   * Returns the recorded index, or -1 if the file is missing or invalid, which does not imply that
   * the log is corrupt.
   */
  long read() throws IOException {
    byte[] bytes;
    try {
      bytes = Files.readAllBytes(path);
    } catch (NoSuchFileException neverWritten) {
      return RaftLog.INVALID_LOG_INDEX;
    }
    if (bytes.length == FILE_BYTES) {
      long index = ByteBuffer.wrap(bytes).getLong(1);
      if (Arrays.equals(bytes, encode(index))) {
        return index;
      }
    }
    LOG.atWarn().addKeyValue("path", path).log("ignored an invalid durable index file");
    return RaftLog.INVALID_LOG_INDEX;
  }

  /** Records that the log is fsynced up to an index. */
  public synchronized void advance(long index) throws IOException {
    write(index, false);
  }

  /**
   * Fsyncs the index that was last recorded. {@code FileDescriptor.sync} would hide the cause of a
   * failure.
   */
  public synchronized void fsync() throws IOException {
    if (file != null && !closed) {
      DurableFiles.fsyncFile(path);
    }
  }

  /** Records an index, which may be lower than the current one, and fsyncs it. */
  synchronized void reset(long index) throws IOException {
    write(index, true);
  }

  /**
   * Durably lowers the recorded index to at most {@code index}. Must be called before the log is
   * truncated: after a crash, a higher index would make the truncated entries appear lost.
   */
  public synchronized void lowerTo(long index) throws IOException {
    if (read() > index) {
      reset(index);
    }
  }

  @GuardedBy("this")
  private void write(long index, boolean fsync) throws IOException {
    if (closed) {
      return; // the log is closed too, and the next start resets the index
    }
    if (file == null) {
      file = new RandomAccessFile(path.toFile(), "rw");
      file.setLength(FILE_BYTES);
    }
    file.seek(0);
    file.write(encode(index));
    if (fsync) {
      DurableFiles.fsyncFile(path);
    }
  }

  private static byte[] encode(long index) {
    ByteBuffer bytes = ByteBuffer.allocate(FILE_BYTES).put(VERSION).putLong(index);
    CRC32C checksum = new CRC32C();
    checksum.update(bytes.array(), 0, bytes.position());
    return bytes.putInt((int) checksum.getValue()).array();
  }

  @Override
  public synchronized void close() {
    closed = true;
    try {
      if (file != null) {
        file.close();
      }
    } catch (IOException e) {
      LOG.atWarn().addKeyValue("path", path).setCause(e).log("failed to close a file");
    }
  }
}
