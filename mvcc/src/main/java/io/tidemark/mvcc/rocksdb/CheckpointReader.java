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

/** Reads the position out of a checkpoint without leaving a trace in its directory. */
public final class CheckpointReader {
  private CheckpointReader() {}

  public static AppliedPosition readPosition(Path directory) {
    RocksDB.loadLibrary();
    // With a logger of ours, the engine doesn't create a log file in the directory.
    try (Logger logger = new NoOpLogger();
        Options options = new Options()) {
      options.setLogger(logger);
      try (RocksDB db = RocksDB.openReadOnly(options, directory.toString())) {
        byte[] row = db.get(StoreState.key());
        return row == null ? AppliedPosition.INITIAL : StoreState.decode(row).applied();
      }
    } catch (RocksDBException e) {
      throw new StorageException(
          "can't read the checkpoint in " + directory + ": " + e.getMessage(), e);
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
