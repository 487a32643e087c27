package io.tidemark.raftcore.ratis.replication;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.common.log.LogPosition;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the last applied entry. After a crash, the store is back at its last flush, and only this
 * file shows which of the later entries are committed. Compare {@code commit} in etcd's {@code
 * HardState}.
 *
 * <p>The file is not fsynced, and errors are ignored; either can only hide a conflict from the
 * {@link DivergenceDetector}. Thread-safe; a change blocks on a small write.
 */
public final class AppliedPositionFile implements AutoCloseable {
  public static final String FILE_NAME = "applied-position";

  private static final Logger LOG = LoggerFactory.getLogger(AppliedPositionFile.class);
  private static final int FILE_BYTES = 2 * Long.BYTES + Integer.BYTES;

  private final Path path;
  private final LogPosition atStart;

  /** Not a FileChannel, which would be closed if the log worker were interrupted. */
  @GuardedBy("this")
  private @Nullable RandomAccessFile file;

  @GuardedBy("this")
  private boolean closed;

  /** Reads the file in a {@code member} directory, if there is one. */
  public AppliedPositionFile(Path directory) throws IOException {
    this.path = directory.resolve(FILE_NAME);
    byte[] stored =
        Arrays.copyOf(Files.exists(path) ? Files.readAllBytes(path) : new byte[0], FILE_BYTES);
    ByteBuffer fields = ByteBuffer.wrap(stored);
    LogPosition position = new LogPosition(fields.getLong(), fields.getLong());
    this.atStart = Arrays.equals(stored, encode(position)) ? position : LogPosition.INITIAL;
  }

  /** Returns the position that an earlier process has recorded. */
  public LogPosition atStart() {
    return atStart;
  }

  /** Records a position, unless the store is still replaying the entries up to {@link #atStart}. */
  public synchronized void advance(LogPosition position) {
    if (closed || position.index() <= atStart.index()) {
      return;
    }
    try {
      if (file == null) {
        file = new RandomAccessFile(path.toFile(), "rw");
      }
      file.seek(0);
      file.write(encode(position));
    } catch (IOException e) {
      LOG.debug("failed to record the applied position", e);
    }
  }

  private static byte[] encode(LogPosition position) {
    ByteBuffer bytes =
        ByteBuffer.allocate(FILE_BYTES).putLong(position.term()).putLong(position.index());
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
