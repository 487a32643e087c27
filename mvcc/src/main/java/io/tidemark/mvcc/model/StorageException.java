package io.tidemark.mvcc.model;

import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/**
 * Thrown if RocksDB fails or the stored data is corrupt. Further reads cannot be trusted, so the
 * member must stop.
 */
public final class StorageException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public StorageException(String message) {
    super(message);
  }

  public StorageException(String message, Throwable cause) {
    super(message, cause);
  }

  /**
   * Returns whether one of RocksDB's checksums or format checks failed, or an SST file is missing.
   */
  public boolean isCorruption() {
    if (!(getCause() instanceof RocksDBException e)
        || e.getStatus() == null
        || e.getStatus().getCode() != Status.Code.Corruption) {
      return false;
    }
    // Check the message too, because RocksDB also reports some I/O errors, such as a denied
    // permission, as corruption.
    String state = String.valueOf(e.getStatus().getState());
    return !state.contains("IO error") || state.contains("No such file or directory");
  }
}
