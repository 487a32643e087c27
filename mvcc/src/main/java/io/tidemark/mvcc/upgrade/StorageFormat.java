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

/** Which format a store has: marks new ones, upgrades older ones, refuses all others. */
public final class StorageFormat {
  private static final Logger LOG = LoggerFactory.getLogger(StorageFormat.class);
  private static final byte[] KEY = "format".getBytes(StandardCharsets.US_ASCII);
  private static final byte WITHOUT_COUNTS = 1;
  private static final byte WITHOUT_SETTLED = 2;
  private static final byte CURRENT = 3;

  private StorageFormat() {}

  /** Blocks for as long as an upgrade takes, which depends on the number of keys. */
  public static void check(RocksDbBackend engine, Path directory) {
    byte[] found = engine.get(ColumnFamily.META, KEY);
    boolean isNew = found == null && engine.get(ColumnFamily.META, StoreState.key()) == null;
    if (isNew) {
      mark(engine, new SerializedWriteBatch(64));
      return;
    }
    int format = found != null && found.length == 1 ? found[0] : -1;
    if (format == WITHOUT_COUNTS || format == WITHOUT_SETTLED) {
      LOG.atInfo()
          .addKeyValue("path", directory)
          .addKeyValue("from", format)
          .addKeyValue("to", CURRENT)
          .log("upgrading storage format");
      upgrade(engine, format);
    } else if (format != CURRENT) {
      String bytes = found == null ? "none" : HexFormat.of().formatHex(found);
      throw new StorageException(
          "the store in "
              + directory
              + " has format "
              + bytes
              + ", and this version reads formats 01 to 03");
    }
  }

  private static void upgrade(RocksDbBackend engine, int format) {
    if (format == WITHOUT_COUNTS) {
      CountIndexUpgrade.run(engine);
    }
    SerializedWriteBatch batch = new SerializedWriteBatch(128);
    byte[] state = engine.get(ColumnFamily.META, StoreState.key());
    if (state != null) {
      StoreState after = RetainedVersionsUpgrade.run(engine, StoreState.decode(state));
      batch.put(engine.familyId(ColumnFamily.META), StoreState.key(), after.encode());
    }
    mark(engine, batch);
  }

  private static void mark(RocksDbBackend engine, SerializedWriteBatch batch) {
    batch.put(engine.familyId(ColumnFamily.META), KEY, new byte[] {CURRENT});
    engine.write(batch.toBytes());
  }
}
