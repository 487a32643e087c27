package io.tidemark.mvcc.txn;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.schema.VersionChain;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RecentWriteCacheTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  /** Holds about 250 small versions. */
  private final RecentWriteCache cache = new RecentWriteCache(256);

  @Test
  void returnsLatestWrittenVersion() {
    assertNull(newest());
    VersionedValue second = write(KEY, 2, 1);
    assertEquals(second, newest());
    VersionedValue third = write(KEY, 3, 1);
    assertEquals(third, newest());
  }

  @Test
  void keepsNoValueThatWasNotRead() {
    write(KEY, 2, 100);
    VersionChain blind = new VersionChain(KEY, null);
    blind.add(version(3, 100));
    cache.update(blind);
    assertEquals(version(3, 100).withoutValue(), newest());
  }

  @Test
  void evictsDeletedKey() {
    write(KEY, 2, 1);
    writeOthers(100);
    delete(KEY, 1000);
    assertNull(newest());
  }

  /** Otherwise the cache would return the previous, smaller value as the latest. */
  @Test
  void evictsKeyWhoseNewValueIsTooLarge() {
    write(KEY, 2, 1);
    write(KEY, 3, 1024);
    assertNull(newest());
  }

  @Test
  void evictsOldEntries() {
    VersionedValue written = write(KEY, 2, 1);
    writeOthers(100);
    assertEquals(written, newest());
    writeOthers(400);
    assertNull(newest());
  }

  @Test
  void overwritesHotKeyInPlace() {
    VersionedValue written = write(KEY, 2, 1);
    ByteString hotKey = ByteString.copyFromUtf8("busy");
    for (int i = 3; i < 1000; i++) {
      write(hotKey, i, 1);
    }
    assertEquals(written, newest());
  }

  /**
   * Despite wraparound, size changes and collisions, the cache returns either the latest version or
   * null.
   */
  @Test
  void neverReturnsStaleVersion() {
    Random random = new Random(1);
    List<ByteString> keys = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      keys.add(ByteString.copyFromUtf8("key" + i));
      // Keys of equal length in this family have the same hash code.
      keys.add(
          ByteString.copyFromUtf8(Integer.toBinaryString(i).replace("0", "Aa").replace("1", "BB")));
    }
    Map<ByteString, VersionedValue> model = new HashMap<>();
    for (long revision = 2; revision < 100_000; revision++) {
      ByteString key = keys.get(random.nextInt(keys.size()));
      VersionedValue cached = cache.get(key);
      if (cached != null) {
        assertEquals(model.get(key), cached);
      }
      if (random.nextInt(10) == 0) {
        delete(key, revision);
        model.remove(key);
      } else {
        model.put(key, write(key, revision, random.nextInt(1 << random.nextInt(8))));
      }
      assertEquals(model.get(key), cache.get(key));
    }
  }

  private @Nullable VersionedValue newest() {
    return cache.get(KEY);
  }

  private void writeOthers(int count) {
    for (int i = 0; i < count; i++) {
      write(ByteString.copyFromUtf8("other" + i), 10 + i, 1);
    }
  }

  private VersionedValue write(ByteString key, long revision, int valueBytes) {
    VersionedValue version = version(revision, valueBytes);
    update(key, version);
    return version;
  }

  private static VersionedValue version(long revision, int valueBytes) {
    byte[] bytes = new byte[valueBytes];
    new Random(revision).nextBytes(bytes);
    ByteString value = ByteString.copyFrom(bytes);
    return new VersionedValue(revision, 0, revision, 1, 0, value, value.size(), true, false);
  }

  private void delete(ByteString key, long revision) {
    update(key, VersionedValue.newTombstone(revision, 0));
  }

  private void update(ByteString key, VersionedValue version) {
    VersionChain chain = new VersionChain(key, null);
    chain.markValueRead();
    chain.add(version);
    cache.update(chain);
  }
}
