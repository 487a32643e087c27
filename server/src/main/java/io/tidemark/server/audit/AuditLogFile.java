package io.tidemark.server.audit;

import com.google.common.primitives.Bytes;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.tidemark.clusterconfig.AuditLogConfig;
import io.tidemark.clusterconfig.LogRotationConfig;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.server.logging.BoundedLogWriter;
import io.tidemark.server.logging.LogFileRotator;
import java.io.IOException;
import java.io.PrintStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Clock;
import java.time.ZoneId;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The output of the audit log: a file that is rotated by size. Not thread-safe. */
final class AuditLogFile implements BoundedLogWriter.Output {
  private static final Logger LOG = LoggerFactory.getLogger(AuditLogFile.class);

  private final Path path;
  private final long maxBytes;
  private final LogFileRotator rotator;

  /** Null after a rotation or a failure, until the next write. */
  private @Nullable FileChannel channel;

  /** False for a device, a pipe or a symbolic link, such as {@code /dev/stdout}. */
  private boolean regular;

  private AuditLogFile(Path path, LogRotationConfig rotation, String member) {
    this.path = path;
    this.maxBytes = (long) rotation.maxMegabytes() << 20;
    this.rotator =
        new LogFileRotator(
            path,
            rotation,
            Clock.system(ZoneId.systemDefault()),
            task -> DaemonThreads.create("tidemark-" + member + "-audit-cleanup", task).start(),
            failure -> LOG.warn("failed to clean up rotated audit logs", failure));
  }

  /** Opens the configured output. */
  static BoundedLogWriter.Output open(AuditLogConfig config, String member) throws IOException {
    if (config.output().equals("stdout") || config.output().equals("stderr")) {
      // The stream's lock keeps these lines apart from those of the member's log.
      PrintStream stream = config.output().equals("stdout") ? System.out : System.err;
      return lines -> {
        byte[] bytes = concat(lines);
        stream.write(bytes, 0, bytes.length);
        if (stream.checkError()) {
          throw new IOException("failed to write to " + config.output());
        }
      };
    }
    AuditLogFile file = new AuditLogFile(Path.of(config.output()), config.rotation(), member);
    try {
      file.openChannel();
    } catch (IOException e) {
      file.close();
      throw new IOException(
          "cannot open --audit-log-path ("
              + e
              + "); give a file in an existing, writable directory",
          e);
    }
    if (file.regular) {
      file.rotator.scheduleCleanup();
    }
    return file;
  }

  /** Joins lines, so that a batch takes one system call. */
  private static byte[] concat(List<byte[]> lines) {
    return Bytes.concat(lines.toArray(byte[][]::new));
  }

  @Override
  public void write(List<byte[]> lines) throws IOException {
    byte[] bytes = concat(lines);
    try {
      FileChannel out = channel == null ? openChannel() : channel;
      if (regular && out.size() + bytes.length > maxBytes) {
        close();
        if (Files.exists(path)) {
          rotator.rotate();
        }
        out = openChannel();
      }
      for (ByteBuffer buffer = ByteBuffer.wrap(bytes); buffer.hasRemaining(); ) {
        out.write(buffer);
      }
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  @CanIgnoreReturnValue
  private FileChannel openChannel() throws IOException {
    FileChannel opened =
        FileChannel.open(
            path,
            Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE, StandardOpenOption.APPEND),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    channel = opened;
    regular = Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS);
    if (regular && opened.size() > 0) {
      // A crash or a full disk may have left half a line, which must not corrupt the next one.
      try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "r")) {
        file.seek(opened.size() - 1);
        if (file.read() != '\n') {
          opened.write(ByteBuffer.wrap(new byte[] {'\n'}));
        }
      }
    }
    return opened;
  }

  @Override
  public void close() throws IOException {
    FileChannel open = channel;
    channel = null;
    if (open != null) {
      try (open) {
        if (regular) {
          open.force(false);
        }
      }
    }
  }
}
