package io.tidemark.backup;

import com.google.protobuf.ByteString;
import io.tidemark.backup.Buckets.Bucket;
import io.tidemark.backup.bbolt.BboltReader;
import io.tidemark.backup.bbolt.CorruptFileException;
import io.tidemark.common.log.LogPosition;
import io.tidemark.member.bootstrap.RestoredDataDir;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.cluster.InitialCluster;
import io.tidemark.statemachine.feature.ClusterVersion;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.stamp.ClockBump;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.function.LongConsumer;
import java.util.zip.Checksum;
import org.jspecify.annotations.Nullable;

/**
 * Creates the initial store of a new cluster from a snapshot file, like {@code etcdutl snapshot
 * restore}. The same file and initial cluster always produce the same store, so each member can be
 * restored on its own host. Blocks on disk I/O.
 */
final class SnapshotRestorer {
  private SnapshotRestorer() {}

  /**
   * The options of a restore.
   *
   * @param bumpRevision amount added to the revision, so that new writes do not reuse revisions
   *     that clients of the old cluster may have seen; 0 for none
   * @param markCompacted whether to mark the new revision as compacted, which forces watchers of
   *     the old cluster to resynchronize
   * @param pendingBump the bump that the cluster makes when it starts, or null for none
   * @param onRestored receives the size in bytes of each entry that has been restored
   */
  record Options(
      long bumpRevision,
      boolean markCompacted,
      @Nullable PendingBump pendingBump,
      LongConsumer onRestored) {
    Options {
      if (bumpRevision < 0) {
        throw new IllegalArgumentException("the revision bump must not be negative");
      }
    }

    /** Returns the feature level of the restored store. */
    FeatureLevel level(SnapshotFileReader file) throws IOException {
      return pendingBump == null && file.bbolt().lastKey(Buckets.QUOTAS) == null
          ? FeatureLevel.BASELINE
          : FeatureLevel.LEVEL_2;
    }
  }

  /** The revision and compact revision of the restored store. */
  record Result(long revision, long compactRevision) {}

  /**
   * Restores a snapshot file into an empty or nonexistent directory.
   *
   * @param contents receives the restored state, which is the same for equivalent files
   * @throws CorruptFileException if the file contains data that etcd never writes; the message is
   *     suitable for the user, and the directory is left unusable
   */
  static Result restore(
      SnapshotFileReader file,
      Path store,
      MvccLimits limits,
      InitialCluster initialCluster,
      Options options,
      Checksum contents)
      throws IOException {
    BboltReader bbolt = file.bbolt();
    long compacted = MetaBucket.compactRevision(bbolt);
    long revision = Math.addExact(lastRevision(bbolt, compacted), options.bumpRevision());
    long compactRevision = options.markCompacted() ? revision : compacted;
    try (BulkLoader loader = BulkLoader.create(store, limits, compactRevision)) {
      contents.update(
          ByteBuffer.allocate(2 * Long.BYTES).putLong(revision).putLong(compactRevision).flip());
      load(
          bbolt,
          loader,
          false,
          (bucket, key, value) -> {
            options.onRestored().accept((long) key.size() + value.size());
            if (isSameInEquivalentFiles(bucket, key, compacted)) {
              contents.update(key.asReadOnlyByteBuffer());
              contents.update(value.asReadOnlyByteBuffer());
            }
          });
      PendingBump bump = options.pendingBump();
      if (bump != null) {
        loader.tablePut(SystemTable.META, ClockBump.KEY, bump.rule().encode());
        contents.update(bump.rule().encode().asReadOnlyByteBuffer());
      }
      FeatureLevel level = options.level(file);
      if (!level.equals(FeatureLevel.BASELINE)) {
        ByteString row = level.toRequest().toByteString();
        loader.tablePut(SystemTable.META, ClusterVersion.LEVEL_KEY, row);
      }
      RestoredDataDir.finishStore(loader, initialCluster, revision);
    }
    return new Result(revision, compactRevision);
  }

  /** Recreates the store from which a file with a {@link StateBucket} was written. */
  static void restoreForReplay(SnapshotFileReader file, Path store, MvccLimits limits)
      throws IOException {
    BboltReader bbolt = file.bbolt();
    LogPosition position = StateBucket.position(bbolt);
    long compacted = MetaBucket.compactRevision(bbolt);
    try (BulkLoader loader = BulkLoader.create(store, limits, compacted)) {
      // The state follows the lease bucket in the file, so its rows replace those of that bucket.
      load(bbolt, loader, true, (bucket, key, value) -> {});
      loader.finish(lastRevision(bbolt, compacted), position);
    }
  }

  /**
   * Files of one state that different members wrote can differ in their log position, and in the
   * compacted versions that have not been deleted yet.
   */
  private static boolean isSameInEquivalentFiles(String bucket, ByteString key, long compacted)
      throws IOException {
    return bucket.equals(KeyBucket.NAME)
        ? KeyBucket.mainRevision(key) > compacted
        : !bucket.equals(MetaBucket.NAME);
  }

  private interface EntryListener {
    void onRestored(String bucket, ByteString key, ByteString value) throws IOException;
  }

  private static void load(
      BboltReader bbolt, BulkLoader loader, boolean forReplay, EntryListener listener)
      throws IOException {
    for (Bucket bucket : Buckets.of(() -> {}, forReplay)) {
      bbolt.forEachEntry(
          bucket.name(),
          (key, value) -> {
            bucket.restorer().restore(key, value, loader);
            listener.onRestored(bucket.name(), key, value);
          });
    }
  }

  static long lastRevision(BboltReader bbolt, long compacted) throws IOException {
    ByteString last = bbolt.lastKey(KeyBucket.NAME);
    long newest = last == null ? 1 : KeyBucket.mainRevision(last);
    return Math.max(newest, compacted);
  }
}
