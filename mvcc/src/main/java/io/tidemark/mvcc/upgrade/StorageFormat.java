package io.tidemark.mvcc.upgrade;

import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.SerializedWriteBatch;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.StoreState;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HexFormat;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the storage format version: writes it to a new store, upgrades older formats and rejects
 * unknown ones.
 */
public final class StorageFormat {
  private static final Logger LOG = LoggerFactory.getLogger(StorageFormat.class);
  private static final byte[] KEY = "format".getBytes(StandardCharsets.US_ASCII);
  private static final byte VERSION_WITHOUT_COUNTS = 1;
  private static final byte VERSION_WITHOUT_RETAINED = 2;
  private static final byte CURRENT_VERSION = 3;

  private StorageFormat() {}

  /**
   * Checks the format version and upgrades the store if needed. An upgrade blocks for a time that
   * depends on the number of keys.
   *
   * @throws StorageException if the format is not supported
   */
  public static void checkOrUpgrade(RocksDbBackend backend, Path directory) {
    byte[] found = backend.get(ColumnFamily.META, KEY);
    boolean isNew = found == null && backend.get(ColumnFamily.META, StoreState.key()) == null;
    if (isNew) {
      writeVersion(backend, new SerializedWriteBatch(64));
      return;
    }
    int format = found != null && found.length == 1 ? found[0] : -1;
    if (format == VERSION_WITHOUT_COUNTS || format == VERSION_WITHOUT_RETAINED) {
      LOG.atInfo()
          .addKeyValue("path", directory)
          .addKeyValue("from", format)
          .addKeyValue("to", CURRENT_VERSION)
          .log("upgrading storage format");
      upgrade(backend, format);
    } else if (format != CURRENT_VERSION) {
      String bytes = found == null ? "none" : HexFormat.of().formatHex(found);
      throw new StorageException(
          "the store in "
              + directory
              + " has format "
              + bytes
              + ", and this version reads formats 01 to 03");
    }
  }

  private static void upgrade(RocksDbBackend backend, int format) {
    if (format == VERSION_WITHOUT_COUNTS) {
      CountIndexUpgrade.run(backend);
    }
    SerializedWriteBatch batch = new SerializedWriteBatch(128);
    byte[] state = backend.get(ColumnFamily.META, StoreState.key());
    if (state != null) {
      StoreState after = RetainedVersionsUpgrade.run(backend, StoreState.decode(state));
      batch.put(backend.columnFamilyId(ColumnFamily.META), StoreState.key(), after.encode());
    }
    writeVersion(backend, batch);
  }

  private static void writeVersion(RocksDbBackend backend, SerializedWriteBatch batch) {
    batch.put(backend.columnFamilyId(ColumnFamily.META), KEY, new byte[] {CURRENT_VERSION});
    backend.write(batch.toBytes());
  }
}
