package io.tidemark.statemachine.backup;

import com.google.protobuf.ByteString;
import io.tidemark.statemachine.backup.bbolt.BboltReader;
import io.tidemark.statemachine.backup.bbolt.CorruptFileException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/**
 * A snapshot file of etcd or of ours, or the data file of an etcd member that isn't running. One
 * thread; blocks on the disk.
 */
public final class SnapshotFileReader implements AutoCloseable {
  // A file's pages are a multiple of this, so the rest of the division tells whether there's a
  // tail.
  private static final int SECTOR_BYTES = 512;
  private static final int READ_BUFFER_BYTES = 256 * 1024;

  private final BboltReader file;

  private SnapshotFileReader(BboltReader file) {
    this.file = file;
  }

  /** What is made of the digest at the end. */
  public enum HashCheck {
    /** It must be there and right. */
    REQUIRED,
    /** It must be right if it is there. */
    IF_PRESENT,
    /** It isn't looked at. */
    IGNORED
  }

  /**
   * What a file holds.
   *
   * @param hash CRC-32C of all names of buckets, keys and values, unsigned
   * @param revision of the last entry; 0 for none
   * @param totalKeys keys that exist at that revision
   * @param totalSize size of all pages
   * @param version etcd's storage version; empty if the file has none
   */
  public record Status(long hash, long revision, long totalKeys, long totalSize, String version) {}

  /**
   * Opens a file.
   *
   * @throws CorruptFileException if it is cut short, altered or something else; the message is for
   *     the user
   */
  public static SnapshotFileReader open(Path path, HashCheck hashCheck) throws IOException {
    long size = Files.size(path);
    boolean hasChecksum = size % SECTOR_BYTES == SnapshotChecksum.BYTES;
    if (!hasChecksum && hashCheck == HashCheck.REQUIRED) {
      throw new CorruptFileException("snapshot missing hash but --skip-hash-check=false");
    }
    long bodyBytes = hasChecksum ? size - SnapshotChecksum.BYTES : size;
    if (hasChecksum && hashCheck != HashCheck.IGNORED) {
      verifyChecksum(path, bodyBytes);
    }
    return new SnapshotFileReader(BboltReader.open(path, bodyBytes));
  }

  private static void verifyChecksum(Path path, long bodyBytes) throws IOException {
    MessageDigest digest = SnapshotChecksum.sha256();
    byte[] buffer = new byte[READ_BUFFER_BYTES];
    try (InputStream in = Files.newInputStream(path)) {
      long remaining = bodyBytes;
      while (remaining > 0) {
        int read = in.readNBytes(buffer, 0, (int) Math.min(buffer.length, remaining));
        if (read == 0) {
          throw new CorruptFileException("the file is cut short");
        }
        digest.update(buffer, 0, read);
        remaining -= read;
      }
      byte[] expected = in.readNBytes(SnapshotChecksum.BYTES);
      byte[] actual = digest.digest();
      if (!Arrays.equals(expected, actual)) {
        HexFormat hex = HexFormat.of();
        throw new CorruptFileException(
            "expected sha256 " + hex.formatHex(expected) + ", got " + hex.formatHex(actual));
      }
    }
  }

  /** Reads all of it. */
  public Status status() throws IOException {
    StatusAccumulator accumulator = new StatusAccumulator();
    SnapshotKeyCounter liveKeys =
        new SnapshotKeyCounter(
            MetaBucket.compactRevision(file), MetaBucket.isCompactionFinished(file));
    file.forEachBucket(
        (name, bucket) -> {
          accumulator.add(name);
          boolean isKeyBucket = name.toStringUtf8().equals(KeyBucket.NAME);
          file.forEachEntryOf(
              bucket,
              (key, value) -> {
                accumulator.add(key);
                accumulator.add(value);
                if (isKeyBucket) {
                  accumulator.revision = KeyBucket.mainRevision(key);
                  liveKeys.add(key, value);
                }
              });
        });
    return new Status(
        accumulator.crc.getValue(),
        accumulator.revision,
        liveKeys.count(),
        file.contentBytes(),
        MetaBucket.storageVersion(file));
  }

  BboltReader bbolt() {
    return file;
  }

  @Override
  public void close() throws IOException {
    file.close();
  }

  private static final class StatusAccumulator {
    final CRC32C crc = new CRC32C();
    long revision;

    void add(ByteString bytes) {
      crc.update(bytes.asReadOnlyByteBuffer());
    }
  }
}
