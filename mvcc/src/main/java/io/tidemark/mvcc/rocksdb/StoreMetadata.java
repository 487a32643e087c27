package io.tidemark.mvcc.rocksdb;

import io.tidemark.common.log.LogPosition;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.schema.StoreState;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.Logger;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Reads the format version and the applied position of a closed store or a checkpoint, without
 * modifying its directory. Methods block on disk I/O.
 */
public final class StoreMetadata {
  static final byte[] FORMAT_KEY = "format".getBytes(StandardCharsets.US_ASCII);

  static final byte[] FORMAT = {11};

  private StoreMetadata() {}

  /**
   * Returns the position of the last entry that a checkpoint contains.
   *
   * @throws StorageException if the checkpoint cannot be read
   */
  public static LogPosition readPosition(Path directory) {
    try {
      return StoreState.decode(read(directory, StoreState.key())).applied();
    } catch (RocksDBException e) {
      throw new StorageException(
          "failed to read the checkpoint in " + directory + ": " + e.getMessage(), e);
    }
  }

  /**
   * Checks the format version. This must precede a read-write open, which adds missing column
   * families and rewrites files.
   *
   * @return false if the store is new and therefore has no version yet
   * @throws StorageException if the store has another version
   */
  static boolean checkFormat(Path directory) throws RocksDBException {
    if (Files.notExists(directory.resolve("CURRENT"))) {
      return false;
    }
    byte[] found = read(directory, FORMAT_KEY);
    if (found == null && read(directory, StoreState.key()) == null) {
      return false;
    }
    if (!Arrays.equals(found, FORMAT)) {
      throw new StorageException(
          "the store in %s has format %s, and this build reads only format %s; use the build that wrote it"
              .formatted(
                  directory,
                  found == null ? "none" : HexFormat.of().formatHex(found),
                  HexFormat.of().formatHex(FORMAT)));
    }
    return true;
  }

  private static byte @Nullable [] read(Path directory, byte[] key) throws RocksDBException {
    RocksDB.loadLibrary();
    // A custom logger keeps RocksDB from creating a LOG file in the directory.
    try (Logger logger = new NoOpLogger();
        Options options = new Options()) {
      options.setLogger(logger);
      try (RocksDB db = RocksDB.openReadOnly(options, directory.toString())) {
        return db.get(key);
      }
    }
  }

  private static final class NoOpLogger extends Logger {
    NoOpLogger() {
      super(InfoLogLevel.HEADER_LEVEL);
    }

    @Override
    protected void log(InfoLogLevel level, String message) {}
  }
}
