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
 * Creates the initial store of a new cluster from a snapshot file, like {@code etcdutl snapshot
 * restore}. The same file and initial cluster always produce the same store, so each member can be
 * restored on its own host. Blocks on disk I/O.
 */
public final class SnapshotRestorer {
  /**
   * The applied position of a restored store. It is past the start of the log, so that an initial
   * member that was not restored receives a snapshot instead of replaying the log on an empty
   * store.
   */
  private static final AppliedPosition RESTORED_POSITION = new AppliedPosition(1, 1);

  private SnapshotRestorer() {}

  /**
   * Options that adjust the restored revision.
   *
   * @param bumpRevision amount added to the revision, so that new writes do not reuse revisions
   *     that clients of the old cluster may have seen; 0 for none
   * @param markCompacted whether to mark the new revision as compacted, which forces watchers of
   *     the old cluster to resynchronize
   */
  public record Options(long bumpRevision, boolean markCompacted) {
    /** Restores the revisions unchanged. */
    public static final Options NONE = new Options(0, false);

    public Options {
      if (bumpRevision < 0) {
        throw new IllegalArgumentException("the revision bump must not be negative");
      }
    }
  }

  /** The revision and compact revision of the restored store. */
  public record Result(long revision, long compactRevision) {}

  /**
   * Restores a snapshot file into an empty or nonexistent directory.
   *
   * @throws CorruptFileException if the file contains data that etcd never writes; the message is
   *     suitable for the user, and the directory is left unusable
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
