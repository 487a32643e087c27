package io.tidemark.mvcc.rocksdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/** Fails if an upgrade of RocksDB changes the serialized format of a write batch. */
final class SerializedWriteBatchTest {
  @Test
  void everyRecordHasTheBytesThatRocksDbWrites(@TempDir Path directory) throws RocksDBException {
    RocksDB.loadLibrary();
    byte[] key = "key".getBytes(UTF_8);
    byte[] end = "z".repeat(200).getBytes(UTF_8); // its length takes two bytes
    byte[] value = "v".repeat(20_000).getBytes(UTF_8); // and this one's three
    try (RocksDB db = RocksDB.open(directory.toString());
        ColumnFamilyHandle family = db.createColumnFamily(new ColumnFamilyDescriptor(key));
        WriteBatch expected = new WriteBatch()) {
      expected.put(family, key, value);
      expected.delete(family, key);
      expected.singleDelete(family, end);
      expected.deleteRange(family, key, end);

      SerializedWriteBatch batch = new SerializedWriteBatch(0);
      batch.put(family.getID(), key, value);
      batch.delete(family.getID(), key);
      batch.singleDelete(family.getID(), end);
      batch.deleteRange(family.getID(), key, end);

      assertArrayEquals(expected.data(), batch.toBytes());
    }
  }
}
