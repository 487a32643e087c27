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
  private static final AppliedPosition RESTORED_POSITION = new AppliedPosition(1, 1);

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
  public static Result restore(
      SnapshotFileReader file,
      Path store,
      MvccLimits limits,
      InitialCluster initialCluster,
      Options options)
      throws IOException {
    BboltReader bbolt = file.bbolt();
    long compacted = MetaBucket.compactRevision(bbolt);
    long revision = Math.addExact(lastRevision(bbolt, compacted), options.bumpRevision());
    long compactRevision = options.markCompacted() ? revision : compacted;
    Map<ByteString, BucketCodec> codecs = new TreeMap<>(KeyComparator::compare);
    for (BucketCodec bucket : BucketCodecs.all(() -> {})) {
      codecs.put(ByteString.copyFromUtf8(bucket.name()), bucket);
    }
    try (BulkLoader loader =
        BulkLoader.create(store, limits, compactRevision, LeaseBucket::reattachKey)) {
      bbolt.forEachBucket(
          (name, bucket) -> {
            BucketCodec codec = codecs.get(name);
            if (codec != null) {
              bbolt.forEachEntryOf(bucket, (key, value) -> codec.restore(key, value, loader));
            }
          });
      writeInitialCluster(loader, initialCluster);
      loader.finish(revision, RESTORED_POSITION);
    }
    return new Result(revision, compactRevision);
  }

  private static long lastRevision(BboltReader bbolt, long compacted) throws IOException {
    ByteString last = bbolt.lastKey(KeyBucket.NAME);
    long newest = last == null ? 1 : KeyBucket.mainRevision(last);
    return Math.max(newest, compacted);
  }

  private static void writeInitialCluster(BulkLoader loader, InitialCluster initialCluster) {
    loader.tablePut(
        SystemTable.META,
        MemberTable.CLUSTER_ID_KEY,
        MemberTable.encodeId(initialCluster.clusterId()));
    loader.tablePut(SystemTable.META, LeaseSchema.RESTORED_KEY, ByteString.EMPTY);
    for (Member initialMember : initialCluster.initialMembers()) {
      loader.tablePut(
          SystemTable.MEMBER,
          MemberTable.encodeId(initialMember.getID()),
          initialMember.toByteString());
    }
  }
}
