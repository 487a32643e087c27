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

  /** Room for some 250 small versions. */
  private final RecentWriteCache latest = new RecentWriteCache(256);

  @Test
  void knowsTheNewestOfWhatWasWritten() {
    assertNull(newest());
    VersionedValue second = write(KEY, 2, 1);
    assertEquals(second, newest());
    VersionedValue third = write(KEY, 3, 1);
    assertEquals(third, newest());
  }

  @Test
  void forgetsADeletedKey() {
    write(KEY, 2, 1);
    writeOthers(100);
    delete(KEY, 1000);
    assertNull(newest());
  }

  /** Else the smaller one before it would be taken for the newest. */
  @Test
  void forgetsAKeyWhoseNewValueIsTooLarge() {
    write(KEY, 2, 1);
    write(KEY, 3, 1024);
    assertNull(newest());
  }

  @Test
  void forgetsWhatWasNotWrittenForLong() {
    VersionedValue written = write(KEY, 2, 1);
    writeOthers(100);
    assertEquals(written, newest());
    writeOthers(400);
    assertNull(newest());
  }

  @Test
  void whatIsWrittenAgainAndAgainTakesRoomOnce() {
    VersionedValue written = write(KEY, 2, 1);
    ByteString busy = ByteString.copyFromUtf8("busy");
    for (int i = 3; i < 1000; i++) {
      write(busy, i, 1);
    }
    assertEquals(written, newest());
  }

  /** Whatever wraps, grows, shrinks or collides: it knows the newest version or none. */
  @Test
  void neverKnowsAnOlderVersion() {
    Random random = new Random(1);
    List<ByteString> keys = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      keys.add(ByteString.copyFromUtf8("key" + i));
      // All of one length have the same hash.
      keys.add(
          ByteString.copyFromUtf8(Integer.toBinaryString(i).replace("0", "Aa").replace("1", "BB")));
    }
    Map<ByteString, VersionedValue> model = new HashMap<>();
    for (long revision = 2; revision < 100_000; revision++) {
      ByteString key = keys.get(random.nextInt(keys.size()));
      VersionedValue known = latest.find(key);
      if (known != null) {
        assertEquals(model.get(key), known);
      }
      if (random.nextInt(10) == 0) {
        delete(key, revision);
        model.remove(key);
      } else {
        model.put(key, write(key, revision, random.nextInt(1 << random.nextInt(8))));
      }
      assertEquals(model.get(key), latest.find(key));
    }
  }

  private @Nullable VersionedValue newest() {
    return latest.find(KEY);
  }

  private void writeOthers(int count) {
    for (int i = 0; i < count; i++) {
      write(ByteString.copyFromUtf8("other" + i), 10 + i, 1);
    }
  }

  private VersionedValue write(ByteString key, long revision, int valueBytes) {
    VersionedValue version = version(revision, valueBytes);
    written(key, version);
    return version;
  }

  private static VersionedValue version(long revision, int valueBytes) {
    byte[] bytes = new byte[valueBytes];
    new Random(revision).nextBytes(bytes);
    ByteString value = ByteString.copyFrom(bytes);
    return new VersionedValue(revision, 0, revision, 1, 0, value, false);
  }

  private void delete(ByteString key, long revision) {
    written(key, VersionedValue.deleted(revision, 0));
  }

  private void written(ByteString key, VersionedValue version) {
    VersionChain chain = new VersionChain(null);
    chain.add(version);
    latest.written(Map.of(key, chain));
  }
}
