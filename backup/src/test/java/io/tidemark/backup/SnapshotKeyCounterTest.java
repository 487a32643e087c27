package io.tidemark.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class SnapshotKeyCounterTest {
  private static final int TOMBSTONE = 0;

  private static void add(SnapshotKeyCounter counter, long revision, String key, int version)
      throws IOException {
    KeyValue kv =
        KeyValue.newBuilder().setKey(ByteString.copyFromUtf8(key)).setVersion(version).build();
    counter.add(KeyBucket.revisionKey(revision, 0, version == TOMBSTONE), kv.toByteString());
  }

  @Test
  void countsKeysAndNotVersions() throws IOException {
    SnapshotKeyCounter counter = new SnapshotKeyCounter(-1, true);
    add(counter, 2, "a", 1);
    add(counter, 3, "a", 2);
    add(counter, 4, "b", 1);
    add(counter, 5, "b", TOMBSTONE);
    assertEquals(1, counter.count());
    add(counter, 6, "b", 1);
    assertEquals(2, counter.count());
  }

  @Test
  void aTombstoneAtTheCompactRevisionHasNoPredecessor() throws IOException {
    SnapshotKeyCounter counter = new SnapshotKeyCounter(9, true);
    add(counter, 5, "a", 3);
    add(counter, 9, "b", TOMBSTONE);
    add(counter, 10, "a", 4);
    assertEquals(1, counter.count());
  }

  @Test
  void anUnfinishedCompactionLeavesSeveralVersions() throws IOException {
    SnapshotKeyCounter counter = new SnapshotKeyCounter(9, false);
    add(counter, 4, "a", 3);
    add(counter, 5, "a", 4);
    add(counter, 6, "b", 2);
    add(counter, 7, "b", TOMBSTONE);
    add(counter, 8, "c", TOMBSTONE);
    add(counter, 10, "d", 1);
    assertEquals(2, counter.count());
  }
}
