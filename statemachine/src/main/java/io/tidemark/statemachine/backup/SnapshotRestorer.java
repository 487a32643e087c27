package io.tidemark.statemachine.backup;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.model.AppliedPosition;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.backup.bbolt.BboltReader;
import io.tidemark.statemachine.backup.bbolt.CorruptFileException;
import io.tidemark.statemachine.lease.LeaseSchema;
import io.tidemark.statemachine.member.InitialCluster;
import io.tidemark.statemachine.member.MemberTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;

/**
 * Makes a new cluster's first store out of a snapshot file. The same file and the same founders
 * give the same store, so that each founder can be restored where it will run. Blocks.
 */
public final class SnapshotRestorer {
  /**
   * The position of a restored store. It isn't the one before all entries: a founder that comes
   * without the restored store must get it, and would replay the log over nothing otherwise.
   */
  private static final AppliedPosition RESTORED = new AppliedPosition(1, 1);

  private SnapshotRestorer() {}

  /**
   * What is changed on the way.
   *
   * @param bumpRevision added to the revision, so that nothing new gets a revision that clients of
   *     the lost cluster may have seen; 0 for none
   * @param markCompacted whether everything up to the new revision counts as compacted, so that
   *     watchers of the lost cluster begin again
   */
  public record Options(long bumpRevision, boolean markCompacted) {
    /** The store as it was. */
    public static final Options NONE = new Options(0, false);

    public Options {
      if (bumpRevision < 0) {
        throw new IllegalArgumentException("the revision can't go back");
      }
    }
  }

  /** Revisions of a new store. */
  public record Result(long revision, long compactRevision) {}

  /**
   * Loads a file into an empty or absent directory.
   *
   * @throws CorruptFileException if the file holds what etcd never writes; the message is for the
   *     user, the directory is of no use then
   */
  public static Result load(
      SnapshotFileReader file,
      Path store,
      MvccLimits limits,
      InitialCluster genesis,
      Options changes)
      throws IOException {
    BboltReader pages = file.pages();
    long compacted = MetaBucket.compactRevision(pages);
    long revision = Math.addExact(revisionOf(pages, compacted), changes.bumpRevision());
    long compactRevision = changes.markCompacted() ? revision : compacted;
    Map<ByteString, BucketCodec> known = new TreeMap<>(KeyComparator::compare);
    for (BucketCodec bucket : BucketCodecs.all(() -> {})) {
      known.put(ByteString.copyFromUtf8(bucket.name()), bucket);
    }
    try (BulkLoader load = BulkLoader.create(store, limits, compactRevision, LeaseBucket::moved)) {
      pages.buckets(
          (name, bucket) -> {
            BucketCodec rows = known.get(name);
            if (rows != null) {
              pages.entriesOf(bucket, (key, value) -> rows.read(key, value, load));
            }
          });
      found(load, genesis);
      load.finish(revision, RESTORED);
    }
    return new Result(revision, compactRevision);
  }

  private static long revisionOf(BboltReader pages, long compacted) throws IOException {
    ByteString last = pages.lastKey(KeyBucket.NAME);
    long newest = last == null ? 1 : KeyBucket.main(last);
    return Math.max(newest, compacted);
  }

  private static void found(BulkLoader load, InitialCluster genesis) {
    load.tablePut(
        SystemTable.META, MemberTable.CLUSTER_ID_KEY, MemberTable.idBytes(genesis.clusterId()));
    load.tablePut(SystemTable.META, LeaseSchema.RESTORED_KEY, ByteString.EMPTY);
    for (Member founder : genesis.founders()) {
      load.tablePut(
          SystemTable.MEMBER, MemberTable.idBytes(founder.getID()), founder.toByteString());
    }
  }
}
