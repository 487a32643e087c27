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
  private static final int SECTOR = 512;
  private static final int READ_BYTES = 256 * 1024;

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
  public static SnapshotFileReader open(Path path, HashCheck digest) throws IOException {
    long size = Files.size(path);
    boolean tail = size % SECTOR == SnapshotChecksum.BYTES;
    if (!tail && digest == HashCheck.REQUIRED) {
      throw new CorruptFileException("snapshot missing hash but --skip-hash-check=false");
    }
    long body = tail ? size - SnapshotChecksum.BYTES : size;
    if (tail && digest != HashCheck.IGNORED) {
      verify(path, body);
    }
    return new SnapshotFileReader(BboltReader.open(path, body));
  }

  private static void verify(Path path, long body) throws IOException {
    MessageDigest digest = SnapshotChecksum.sha256();
    byte[] buffer = new byte[READ_BYTES];
    try (InputStream in = Files.newInputStream(path)) {
      long left = body;
      while (left > 0) {
        int read = in.readNBytes(buffer, 0, (int) Math.min(buffer.length, left));
        if (read == 0) {
          throw new CorruptFileException("the file is cut short");
        }
        digest.update(buffer, 0, read);
        left -= read;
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
    StatusAccumulator count = new StatusAccumulator();
    SnapshotKeyCounter liveKeys =
        new SnapshotKeyCounter(
            MetaBucket.compactRevision(file), MetaBucket.isCompactionFinished(file));
    file.buckets(
        (name, bucket) -> {
          count.add(name);
          boolean keys = name.toStringUtf8().equals(KeyBucket.NAME);
          file.entriesOf(
              bucket,
              (key, value) -> {
                count.add(key);
                count.add(value);
                if (keys) {
                  count.revision = KeyBucket.main(key);
                  liveKeys.add(key, value);
                }
              });
        });
    return new Status(
        count.crc.getValue(),
        count.revision,
        liveKeys.count(),
        file.contentBytes(),
        MetaBucket.storageVersion(file));
  }

  BboltReader pages() {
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
