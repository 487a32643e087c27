package io.tidemark.backup;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.backup.bbolt.BboltReader;
import io.tidemark.common.log.LogPosition;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.rocksdb.RocksDbLibrary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Reads a range of a snapshot file in ascending key order. The file is in the order of revisions,
 * so the versions in the range first go into a temporary store. Memory does not grow with the
 * range. Not thread-safe; blocks on disk I/O.
 */
public final class SnapshotKeys implements AutoCloseable {
  private static final int PAGE_BYTES = 1 << 20;

  private final MvccStore store;
  private final Deque<KeyValue> page = new ArrayDeque<>();
  private KeyRange unread = KeyRange.ALL;
  private long pageBytes;

  private SnapshotKeys(MvccStore store) {
    this.store = store;
  }

  /**
   * Verifies and reads a file.
   *
   * @param revision the revision to read, or 0 for the file's last
   * @param scratch an empty directory, which the caller deletes after {@link #close}
   * @throws IOException with a user-facing message, if the file is corrupt or lacks the revision
   */
  public static SnapshotKeys open(
      Path file, KeyRange range, long revision, Path scratch, SnapshotRestore.Progress progress)
      throws IOException {
    if (!SnapshotFileReader.hasChecksum(Files.size(file)) || Files.isDirectory(file)) {
      throw new IOException(
          file + " is not a whole snapshot; give a file that `snapshot save` has written");
    }
    AtomicLong remaining = new AtomicLong(Files.size(file));
    progress.advance(0, remaining.get());
    Path directory = scratch.resolve("keys");
    try (SnapshotFileReader snapshot =
        SnapshotFileReader.open(file, SnapshotFileReader.HashCheck.REQUIRED)) {
      BboltReader bbolt = snapshot.bbolt();
      long wanted = resolve(bbolt, revision);
      RocksDbLibrary.load(scratch);
      try (BulkLoader loader = BulkLoader.create(directory, MvccLimits.offline(), -1)) {
        bbolt.forEachEntry(
            KeyBucket.NAME,
            (key, value) -> {
              long main = KeyBucket.mainRevision(key);
              ByteString userKey = KeyBucket.parseValue(main, value).getKey();
              if (main <= wanted && range.contains(userKey)) {
                KeyBucket.restore(key, value, loader);
              }
              progress.advance(value.size(), remaining.addAndGet(-value.size()));
            });
        loader.finish(wanted, new LogPosition(1, 1));
      }
      progress.advance(remaining.get(), 0);
      return new SnapshotKeys(MvccStore.open(directory, MvccLimits.offline(), "snapshot"));
    } catch (StorageException e) {
      throw new IOException("cannot sort the keys in " + scratch + ": " + e.getMessage(), e);
    }
  }

  private static long resolve(BboltReader bbolt, long revision) throws IOException {
    long compacted = MetaBucket.compactRevision(bbolt);
    long last = SnapshotRestorer.lastRevision(bbolt, compacted);
    if (revision != 0 && (revision < compacted || revision > last)) {
      throw new IOException(
          "the snapshot has the revisions from %s to %s, but not %s"
              .formatted(Math.max(1, compacted), last, revision));
    }
    return revision == 0 ? last : revision;
  }

  /** Returns the revision that is read. */
  public long revision() {
    return store.revision();
  }

  /** Returns the next key-value, or null after the last. */
  public @Nullable KeyValue next() {
    if (page.isEmpty()) {
      pageBytes = 0;
      try (ReadView view = store.view()) {
        view.forEach(unread, 0, true, this::addToPage);
      }
      unread = page.isEmpty() ? unread : unread.after(page.getLast().getKey(), false);
    }
    return page.poll();
  }

  private boolean addToPage(KeyValue kv) {
    page.add(kv);
    pageBytes += kv.getSerializedSize();
    return pageBytes < PAGE_BYTES;
  }

  @Override
  public void close() {
    store.closeWithoutFlush();
  }
}
