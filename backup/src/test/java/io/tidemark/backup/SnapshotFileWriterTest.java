package io.tidemark.backup;

import static io.tidemark.backup.BackupFixtures.applyCommand;
import static io.tidemark.backup.BackupFixtures.open;
import static io.tidemark.backup.BackupFixtures.put;
import static io.tidemark.backup.BackupFixtures.utf8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.authpb.Role;
import io.tidemark.backup.bbolt.Value;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.auth.AuthSchema;
import io.tidemark.statemachine.lease.Lease;
import io.tidemark.statemachine.lease.LeaseSchema;
import io.tidemark.statemachine.stamp.RevisionStamp;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotFileWriterTest {
  @TempDir Path directory;

  @Test
  void stepsCanEndAndBeRepeatedInEveryLargeBucket() throws IOException {
    try (MvccStore store = open(directory)) {
      for (long i = 1; i <= 4_000; i++) {
        addRowToEveryLargeBucket(store, i);
      }
      try (ReadView view = store.view()) {
        SnapshotFileWriter writer = SnapshotFileWriter.measureForReplay(view, () -> {});
        SnapshotFileWriter whole = new SnapshotFileWriter(writer);
        ByteString expected = whole.next(view, Long.MAX_VALUE);
        assertFalse(whole.hasNext());
        assertEquals(writer.sizeBytes(), expected.size());

        List<ByteString> steps = new ArrayList<>();
        while (writer.hasNext()) {
          ByteString step = new SnapshotFileWriter(writer).next(view, 1);
          assertEquals(step, writer.next(view, 1));
          assertTrue(!step.isEmpty() && step.size() < 128 * 1024, step.size() + " bytes");
          steps.add(step);
        }
        assertEquals(expected, ByteString.copyFrom(steps));
        assertEquals(ByteString.copyFrom(whole.checksum()), ByteString.copyFrom(writer.checksum()));
      }
    }
  }

  private static void addRowToEveryLargeBucket(MvccStore store, long id) {
    ByteString name = utf8("name" + id);
    RevisionStamp stamp = new RevisionStamp(id + 1, id + 1, id, "ann", false);
    applyCommand(
        store,
        batch -> {
          batch.put(name, name, 0);
          batch.tablePut(SystemTable.REVISION, stamp.key(), stamp.value());
          batch.tablePut(
              SystemTable.LEASE,
              LeaseSchema.encodeId(id),
              LeaseSchema.encodeLease(new Lease(60, 0, 0)));
          batch.tablePut(
              SystemTable.AUTH,
              AuthSchema.roleKey(name),
              Role.newBuilder().setName(name).build().toByteString());
        });
  }

  @Test
  void measuredSizesAreThoseOfTheEncodedValues() {
    try (MvccStore store = open(directory)) {
      for (int size : new int[] {0, 1, 127, 128, 16_383, 16_384}) {
        put(store, "k".repeat(1 + size % 300), "v".repeat(size));
      }
      applyCommand(store, batch -> batch.deleteRange(KeyRange.single(utf8("k")), _ -> {}));
      try (ReadView view = store.view()) {
        assertEquals(7, sizes(view, false).size());
        assertEquals(sizes(view, false), sizes(view, true));
      }
    }
  }

  private static List<Integer> sizes(ReadView view, boolean measuring) {
    List<Integer> sizes = new ArrayList<>();
    Buckets.EntrySink sink =
        new Buckets.EntrySink() {
          @Override
          public ByteString lastKey() {
            return ByteString.EMPTY;
          }

          @Override
          public boolean isMeasuring() {
            return measuring;
          }

          @Override
          public void put(ByteString key, Value value) {
            sizes.add(value.size());
          }
        };
    KeyBucket.export(view, sink, () -> {});
    return sizes;
  }
}
