package io.tidemark.member.datadir;

import com.google.common.util.concurrent.Uninterruptibles;
import io.tidemark.api.metadatapb.MetadataRecord;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.common.io.DurableFiles;
import io.tidemark.raftcore.CorruptDataException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Stores the {@link MemberMetadata} of a data directory: the serialized record and its CRC-32C, in
 * one file that is replaced atomically.
 *
 * <p>Thread-safe; this object's lock orders the changes. Only {@link #get} does not block on disk
 * I/O. The static methods take the {@code member} directory.
 */
public final class MetadataFile {
  /** The name of the file. A directory that has it holds a member. */
  public static final String NAME = "metadata";

  /** The name of the file while the record has no member ID. */
  public static final String PENDING_NAME = "metadata.pending";

  /** The name of a file that is locked while the record is created. */
  public static final String LOCK_NAME = "metadata.lock";

  private final Path directory;
  private volatile MemberMetadata metadata;

  private MetadataFile(Path directory, MemberMetadata metadata) {
    this.directory = directory;
    this.metadata = metadata;
  }

  /**
   * Opens the record of a member. Only the process that has locked the store may change it.
   *
   * @throws IOException if the directory holds no member, or as {@link #read} does
   */
  public static MetadataFile open(Path directory) throws IOException {
    Optional<MemberMetadata> stored = read(directory).filter(MemberMetadata::hasMember);
    if (stored.isEmpty()) {
      throw new IOException(
          directory.getParent() + " is not a Tidemark data directory: it has no member/" + NAME);
    }
    return new MetadataFile(directory, stored.get());
  }

  /**
   * Returns the stored record, or empty if there is none. The first step in using a directory.
   *
   * @throws IOException if the file is corrupt, or this build cannot use the directory; the message
   *     includes the remedy
   */
  public static Optional<MemberMetadata> read(Path directory) throws IOException {
    MetadataRecord fields = readFields(directory);
    if (fields == null) {
      return Optional.empty();
    }
    Optional<String> error =
        MemberMetadata.checkLevel(
            "use the data directory " + directory.getParent(),
            fields.getFeatureLevel(),
            fields.getFeatureLevelRelease());
    if (error.isPresent()) {
      throw new IOException(error.get());
    }
    return Optional.of(new MemberMetadata(fields));
  }

  private static @Nullable MetadataRecord readFields(Path directory) throws IOException {
    // Up to release 0.3, this file took the place of the record. Such a directory is not empty.
    if (Files.exists(directory.resolve("identity"))) {
      return MetadataRecord.newBuilder().setFeatureLevelRelease("0.3").build();
    }
    Path file = directory.resolve(Files.exists(directory.resolve(NAME)) ? NAME : PENDING_NAME);
    if (!Files.exists(file)) {
      return null;
    }
    try {
      return decode(Files.readAllBytes(file));
    } catch (IOException e) {
      throw RecoveryAdvice.openFailure("the member's metadata", file, e);
    }
  }

  private static MetadataRecord decode(byte[] content) throws IOException {
    int length = content.length - Integer.BYTES;
    if (length <= 0 || ByteBuffer.wrap(content).getInt(length) != checksum(content, length)) {
      throw new CorruptDataException("the checksum does not match");
    }
    return MetadataRecord.parser().parseFrom(content, 0, length);
  }

  private static int checksum(byte[] content, int length) {
    CRC32C crc = new CRC32C();
    crc.update(content, 0, length);
    return (int) crc.getValue();
  }

  /** Stores a record atomically and durably, in an existing directory. */
  public static void write(Path directory, MemberMetadata metadata) throws IOException {
    byte[] fields = metadata.fields().toByteArray();
    DurableFiles.writeAtomically(
        directory.resolve(metadata.hasMember() ? NAME : PENDING_NAME),
        ByteBuffer.allocate(fields.length + Integer.BYTES)
            .put(fields)
            .putInt(checksum(fields, fields.length))
            .array());
    if (metadata.hasMember()) {
      Files.deleteIfExists(directory.resolve(PENDING_NAME));
    }
  }

  /**
   * Stores the first record of a member, unless another process has been faster, and returns the
   * one that the directory has. No store exists yet whose lock would exclude that process.
   */
  static MemberMetadata create(Path directory, MemberMetadata metadata) throws IOException {
    Path lock = directory.resolve(LOCK_NAME);
    try (FileChannel channel =
            FileChannel.open(lock, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        FileLock unused = channel.lock()) {
      if (Files.notExists(directory.resolve(NAME))) {
        write(directory, metadata);
      }
      Files.deleteIfExists(lock);
    }
    return open(directory).get();
  }

  /** Returns the latest record that is durable. */
  public MemberMetadata get() {
    return metadata;
  }

  /** Changes the record. Writes nothing if the result is equal. */
  public synchronized void update(UnaryOperator<MemberMetadata> change) throws IOException {
    MemberMetadata changed = change.apply(metadata);
    if (!changed.equals(metadata)) {
      write(directory, changed);
      metadata = changed;
    }
  }

  /**
   * Records that the timeline is fenced, so that the member does not start again while the
   * recovered cluster is out of reach. Waits for at most a second, because a member whose disk has
   * stalled must stop too.
   *
   * @param error the error with which the member stops; a failure to write is added to it
   */
  public void recordFence(Throwable error) {
    Runnable write =
        () -> {
          try {
            update(stored -> stored.withFenced(true));
          } catch (IOException e) {
            error.addSuppressed(e);
          }
        };
    Thread writer = DaemonThreads.create("tidemark-fence-writer", write);
    writer.start();
    Uninterruptibles.joinUninterruptibly(writer, Duration.ofSeconds(1));
  }
}
