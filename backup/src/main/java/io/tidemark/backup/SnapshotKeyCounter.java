package io.tidemark.backup;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.backup.bbolt.CorruptFileException;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Counts the keys that exist at a snapshot's last revision, as {@code etcdutl snapshot status}
 * does. The entries of the {@code key} bucket must be added in revision order. Not thread-safe.
 *
 * <p>Normally needs no set of keys. Up to the compact revision, each live key has exactly one
 * entry; above it, a creation (version 1) adds one to the count and a tombstone subtracts one. An
 * unfinished compaction can leave several entries per key, so only then are the keys up to the
 * compact revision collected in a set.
 */
final class SnapshotKeyCounter {
  private final long compactRevision;
  private final boolean compactionFinished;
  private final SortedSet<ByteString> partlyCompacted =
      new TreeSet<>(ByteString.unsignedLexicographicalComparator());
  private long count;
  private long revision;

  SnapshotKeyCounter(long compactRevision, boolean compactionFinished) {
    this.compactRevision = compactRevision;
    this.compactionFinished = compactionFinished;
  }

  void add(ByteString revisionKey, ByteString value) throws CorruptFileException {
    revision = KeyBucket.mainRevision(revisionKey);
    boolean tombstone = KeyBucket.isTombstone(revisionKey);
    KeyValue kv = KeyBucket.parseValue(revision, value);
    if (revision > compactRevision) {
      count += tombstone ? -1 : kv.getVersion() <= 1 ? 1 : 0;
    } else if (compactionFinished) {
      count += tombstone ? 0 : 1;
    } else if (tombstone) {
      partlyCompacted.remove(kv.getKey());
    } else {
      partlyCompacted.add(kv.getKey());
    }
  }

  /** Returns the revision of the last entry, or 0 if there is none. */
  long revision() {
    return revision;
  }

  long count() {
    return count + partlyCompacted.size();
  }
}
