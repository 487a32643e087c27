package io.tidemark.backup;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.backup.Buckets.EntrySink;
import io.tidemark.backup.bbolt.BboltReader;
import io.tidemark.backup.bbolt.CorruptFileException;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.cluster.MemberTable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Codec for etcd's {@code meta} bucket: the consistent index and term, the voters, and the compact
 * revision. Only the last is restored, by {@link SnapshotRestorer}; the others belong to the old
 * cluster.
 */
final class MetaBucket {
  static final String NAME = "meta";
  private static final String FINISHED_COMPACTION = "finishedCompactRev";
  private static final String SCHEDULED_COMPACTION = "scheduledCompactRev";
  private static final String CONSISTENT_INDEX = "consistent_index";
  private static final String STORAGE_VERSION = "storageVersion";

  private MetaBucket() {}

  static void export(ReadView view, EntrySink entrySink) {
    put(entrySink, "confState", ByteString.copyFromUtf8(confStateJson(MemberTable.members(view))));
    put(entrySink, CONSISTENT_INDEX, encodeLong(Math.max(0, view.applied().index())));
    if (view.compactRevision() > 0) {
      ByteString revision = KeyBucket.revisionKey(view.compactRevision(), 0, false);
      put(entrySink, FINISHED_COMPACTION, revision);
      put(entrySink, SCHEDULED_COMPACTION, revision);
    }
    put(entrySink, "term", encodeLong(view.applied().term()));
  }

  /**
   * Returns the file's compact revision, including a scheduled but unfinished compaction, or -1 if
   * it was never compacted.
   */
  static long compactRevision(BboltReader file) throws IOException {
    return Math.max(revision(file, FINISHED_COMPACTION), revision(file, SCHEDULED_COMPACTION));
  }

  /** Returns whether the last compaction has finished deleting obsolete entries. */
  static boolean isCompactionFinished(BboltReader file) throws IOException {
    return revision(file, FINISHED_COMPACTION) >= revision(file, SCHEDULED_COMPACTION);
  }

  /**
   * Returns etcd's storage schema version. It is empty before etcd 3.6 and in Tidemark's backups.
   */
  static String storageVersion(BboltReader file) throws IOException {
    return file.get(NAME, ByteString.copyFromUtf8(STORAGE_VERSION))
        .map(ByteString::toStringUtf8)
        .orElse("");
  }

  /** Returns the index of the last Raft entry that the file reflects, or 0 if there is none. */
  static long consistentIndex(BboltReader file) throws IOException {
    return Math.max(0, revision(file, CONSISTENT_INDEX));
  }

  private static long revision(BboltReader file, String name) throws IOException {
    Optional<ByteString> value = file.get(NAME, ByteString.copyFromUtf8(name));
    if (value.isPresent() && value.get().size() < Long.BYTES) {
      throw new CorruptFileException(name + " is not a valid revision");
    }
    return value.map(bytes -> bytes.asReadOnlyByteBuffer().getLong()).orElse(-1L);
  }

  private static String confStateJson(List<Member> members) {
    String ids =
        members.stream()
            .filter(member -> !member.getIsLearner())
            .map(member -> Long.toUnsignedString(member.getID()))
            .collect(Collectors.joining(","));
    return "{\"voters\":[" + ids + "],\"auto_leave\":false}";
  }

  private static void put(EntrySink entrySink, String name, ByteString value) {
    entrySink.accept(ByteString.copyFromUtf8(name), value);
  }

  private static ByteString encodeLong(long value) {
    return ByteString.copyFrom(ByteBuffer.allocate(Long.BYTES).putLong(value).array());
  }
}
