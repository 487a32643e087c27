package io.tidemark.mvcc.rocksdb;

import io.tidemark.mvcc.model.AppliedPosition;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.schema.StoreState;
import java.nio.file.Path;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.Logger;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Reads the applied position from a checkpoint without modifying its directory. */
public final class CheckpointReader {
  private CheckpointReader() {}

  public static AppliedPosition readPosition(Path directory) {
    RocksDB.loadLibrary();
    // A custom logger keeps RocksDB from creating a LOG file in the directory.
    try (Logger logger = new NoOpLogger();
        Options options = new Options()) {
      options.setLogger(logger);
      try (RocksDB db = RocksDB.openReadOnly(options, directory.toString())) {
        byte[] row = db.get(StoreState.key());
        return row == null ? AppliedPosition.INITIAL : StoreState.decode(row).applied();
      }
    } catch (RocksDBException e) {
      throw new StorageException(
          "failed to read the checkpoint in " + directory + ": " + e.getMessage(), e);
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
