package io.tidemark.backup;

import io.tidemark.backup.bbolt.BboltReader;
import io.tidemark.backup.bbolt.CorruptFileException;
import io.tidemark.member.datadir.EtcdPlaceholders;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/**
 * Reads a snapshot file written by etcd or Tidemark, or the database file of a stopped etcd member.
 * Not thread-safe; blocks on disk I/O.
 */
public final class SnapshotFileReader implements AutoCloseable {
  // Page sizes are multiples of this, so the file size modulo 512 shows whether a checksum is
  // appended.
  private static final int SECTOR_BYTES = 512;
  private static final int CHECKSUM_BYTES = 32;
  private static final int READ_BUFFER_BYTES = 256 * 1024;

  private final BboltReader file;

  private SnapshotFileReader(BboltReader file) {
    this.file = file;
  }

  /** How to treat the checksum at the end of the file. */
  public enum HashCheck {
    /** The checksum must be present and correct. */
    REQUIRED,
    /** The checksum is verified if present. */
    IF_PRESENT,
    /** The checksum is not verified. */
    IGNORED
  }

  /**
   * A summary of a snapshot file, as printed by {@code etcdutl snapshot status}.
   *
   * @param hash unsigned CRC-32C of all bucket names, keys and values
   * @param revision the revision of the last entry; 0 if there are none
   * @param totalKeys the number of keys that exist at that revision
   * @param totalSize the size of all pages in bytes
   * @param version etcd's storage version; empty if the file has none
   */
  public record FileStatus(
      long hash, long revision, long totalKeys, long totalSize, String version) {}

  /**
   * Opens a snapshot file.
   *
   * @throws CorruptFileException if the file is truncated, corrupt or not a snapshot; the message
   *     is suitable for the user
   */
  public static SnapshotFileReader open(Path path, HashCheck hashCheck) throws IOException {
    long size = Files.size(path);
    if (EtcdPlaceholders.isPlaceholder(path)) {
      throw new CorruptFileException(
          path
              + " holds no data: it is the placeholder member/snap/db of a Tidemark data directory."
              + " Make a backup with `snapshot save`, which also reads the directory of a stopped"
              + " member with --data-dir");
    }
    boolean hasChecksum = hasChecksum(size);
    if (!hasChecksum && hashCheck == HashCheck.REQUIRED) {
      throw new CorruptFileException("snapshot missing hash but --skip-hash-check=false");
    }
    long bodyBytes = hasChecksum ? size - CHECKSUM_BYTES : size;
    if (hasChecksum && hashCheck != HashCheck.IGNORED) {
      verifyChecksum(path, bodyBytes);
    }
    return new SnapshotFileReader(BboltReader.open(path, bodyBytes));
  }

  /** Returns whether a file of this size is a saved snapshot, and not a member's database. */
  static boolean hasChecksum(long size) {
    return size % SECTOR_BYTES == CHECKSUM_BYTES;
  }

  private static void verifyChecksum(Path path, long bodyBytes) throws IOException {
    MessageDigest digest = SnapshotFileWriter.sha256();
    byte[] buffer = new byte[READ_BUFFER_BYTES];
    try (InputStream in = Files.newInputStream(path)) {
      long remaining = bodyBytes;
      while (remaining > 0) {
        int read = in.readNBytes(buffer, 0, (int) Math.min(buffer.length, remaining));
        if (read == 0) {
          throw new CorruptFileException("the file is truncated");
        }
        digest.update(buffer, 0, read);
        remaining -= read;
      }
      byte[] expected = in.readNBytes(CHECKSUM_BYTES);
      byte[] actual = digest.digest();
      if (!Arrays.equals(expected, actual)) {
        HexFormat hex = HexFormat.of();
        throw new CorruptFileException(
            "expected sha256 " + hex.formatHex(expected) + ", got " + hex.formatHex(actual));
      }
    }
  }

  /** Scans the whole file and returns its summary. */
  public FileStatus status() throws IOException {
    CRC32C crc = new CRC32C();
    SnapshotKeyCounter liveKeys =
        new SnapshotKeyCounter(
            MetaBucket.compactRevision(file), MetaBucket.isCompactionFinished(file));
    file.forEachBucket((name, bucket) -> {
      crc.update(name.asReadOnlyByteBuffer());
      boolean isKeyBucket = name.toStringUtf8().equals(KeyBucket.NAME);
      file.forEachEntryOf(
          bucket,
          (key, value) -> {
            crc.update(key.asReadOnlyByteBuffer());
            crc.update(value.asReadOnlyByteBuffer());
            if (isKeyBucket) {
              liveKeys.add(key, value);
            }
          });
    });
    return new FileStatus(
        crc.getValue(),
        liveKeys.revision(),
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
}
