package io.tidemark.statemachine.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.mvcc.BulkLoader;
import io.tidemark.mvcc.ReadView;
import io.tidemark.statemachine.backup.bbolt.BboltReader;
import io.tidemark.statemachine.backup.bbolt.CorruptFileException;
import io.tidemark.statemachine.member.MemberTable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Bucket {@code meta}: position in the log, members that vote, how far history is compacted. */
final class MetaBucket implements BucketCodec {
  static final String NAME = "meta";
  private static final String FINISHED_COMPACTION = "finishedCompactRev";
  private static final String SCHEDULED_COMPACTION = "scheduledCompactRev";
  private static final String STORAGE_VERSION = "storageVersion";

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public void export(ReadView view, EntrySink entrySink) throws IOException {
    put(entrySink, "confState", ByteString.copyFromUtf8(confStateJson(MemberTable.members(view))));
    put(entrySink, "consistent_index", encodeLong(Math.max(0, view.applied().index())));
    if (view.compactRevision() > 0) {
      ByteString revision = KeyBucket.revisionKey(view.compactRevision(), 0, false);
      put(entrySink, FINISHED_COMPACTION, revision);
      put(entrySink, SCHEDULED_COMPACTION, revision);
    }
    put(entrySink, "term", encodeLong(view.applied().term()));
  }

  @Override
  public void restore(ByteString key, ByteString value, BulkLoader loader) {
    // Positions and voters are the old cluster's; compaction is asked for beforehand.
  }

  /**
   * The oldest revision that a file wants readable; -1 for all. An unfinished compaction counts.
   */
  static long compactRevision(BboltReader file) throws IOException {
    return Math.max(revision(file, FINISHED_COMPACTION), revision(file, SCHEDULED_COMPACTION));
  }

  /** Whether the entries that the last compaction made obsolete are gone. */
  static boolean isCompactionFinished(BboltReader file) throws IOException {
    return revision(file, FINISHED_COMPACTION) >= revision(file, SCHEDULED_COMPACTION);
  }

  /** The version of etcd's storage schema; empty before etcd 3.6, and in Tidemark's backups. */
  static String storageVersion(BboltReader file) throws IOException {
    return value(file, STORAGE_VERSION).map(ByteString::toStringUtf8).orElse("");
  }

  private static long revision(BboltReader file, String name) throws IOException {
    Optional<ByteString> value = value(file, name);
    if (value.isPresent() && value.get().size() < Long.BYTES) {
      throw new CorruptFileException(name + " is no revision");
    }
    return value.map(bytes -> bytes.asReadOnlyByteBuffer().getLong()).orElse(-1L);
  }

  private static Optional<ByteString> value(BboltReader file, String name) throws IOException {
    List<ByteString> found = new ArrayList<>();
    file.forEachEntry(
        NAME,
        (key, value) -> {
          if (key.toStringUtf8().equals(name)) {
            found.add(ByteString.copyFrom(value.asReadOnlyByteBuffer()));
          }
        });
    return found.stream().findFirst();
  }

  private static String confStateJson(List<Member> members) {
    String ids =
        members.stream()
            .filter(member -> !member.getIsLearner())
            .map(member -> Long.toUnsignedString(member.getID()))
            .collect(Collectors.joining(","));
    return "{\"voters\":[" + ids + "],\"auto_leave\":false}";
  }

  private static void put(EntrySink entrySink, String name, ByteString value) throws IOException {
    entrySink.put(ByteString.copyFromUtf8(name), value);
  }

  private static ByteString encodeLong(long value) {
    byte[] bytes = new byte[Long.BYTES];
    ByteBuffer.wrap(bytes).putLong(value);
    return UnsafeByteOperations.unsafeWrap(bytes);
  }
}
