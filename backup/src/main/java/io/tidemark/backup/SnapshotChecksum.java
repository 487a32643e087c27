package io.tidemark.backup;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** The SHA-256 checksum at the end of a snapshot file. */
public final class SnapshotChecksum {
  /** The length of the checksum. */
  static final int BYTES = 32;

  private SnapshotChecksum() {}

  /** Returns a new digest. */
  public static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available in this JVM", e);
    }
  }
}
