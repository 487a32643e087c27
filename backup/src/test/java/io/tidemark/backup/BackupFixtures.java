package io.tidemark.backup;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.history.EventFilter;
import io.tidemark.mvcc.history.HistoryCursor;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.statemachine.cluster.InitialCluster;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.CRC32C;

/** Helpers to create, back up and restore stores in tests. */
final class BackupFixtures {
  static final InitialCluster INITIAL_CLUSTER =
      new InitialCluster(
          0x1234,
          List.of(
              Member.newBuilder().setID(7).addPeerURLs("http://10.0.0.1:2380").build(),
              Member.newBuilder().setID(-8).addPeerURLs("http://10.0.0.2:2380").build()));

  private BackupFixtures() {}

  /** Opens a cursor over all changes from a revision on. */
  static HistoryCursor history(ReadView view, long from, boolean withPrevKv) {
    EventFilter all =
        new EventFilter() {
          @Override
          public boolean matches(ByteString key, boolean deletion) {
            return true;
          }

          @Override
          public boolean needsPrevKv(ByteString key, boolean deletion) {
            return withPrevKv;
          }
        };
    return view.history(from, all, Long.MAX_VALUE);
  }

  static MvccStore open(Path directory) {
    return MvccStore.open(directory, MvccLimits.defaults());
  }

  /** Applies one command in its own entry. */
  static void applyCommand(MvccStore store, Consumer<WriteTxn> command) {
    try (WriteTxn batch = store.begin(3, store.applied().index() + 1)) {
      command.accept(batch);
      batch.finishCommand();
      batch.commit();
    }
  }

  static void put(MvccStore store, String key, String value) {
    applyCommand(store, batch -> batch.put(utf8(key), utf8(value), 0));
  }

  static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }

  /** Writes a snapshot file of the store, including its checksum. */
  static SnapshotFileWriter backup(MvccStore store, Path file) throws IOException {
    try (ReadView view = store.view();
        OutputStream out = Files.newOutputStream(file)) {
      SnapshotFileWriter backup = SnapshotFileWriter.measure(view, () -> {});
      // The smallest step resumes the writer after every leaf.
      while (backup.hasNext()) {
        backup.next(view, 1).writeTo(out);
      }
      out.write(backup.checksum());
      return backup;
    }
  }

  static SnapshotRestorer.Result restore(Path file, Path store, SnapshotRestorer.Options options)
      throws IOException {
    try (SnapshotFileReader snapshot =
        SnapshotFileReader.open(file, SnapshotFileReader.HashCheck.REQUIRED)) {
      return SnapshotRestorer.restore(
          snapshot, store, MvccLimits.defaults(), INITIAL_CLUSTER, options, new CRC32C());
    }
  }

  /** Returns the history from the given revision onwards. */
  static List<RevisionBatch> history(MvccStore store, long from) {
    List<RevisionBatch> found = new ArrayList<>();
    try (ReadView view = store.view();
        HistoryCursor cursor = history(view, from, true)) {
      while (cursor.next()) {
        found.add(cursor.batch());
      }
    }
    return found;
  }

  static int hash(MvccStore store) {
    try (ReadView view = store.view()) {
      return view.hash(0).hash();
    }
  }
}
