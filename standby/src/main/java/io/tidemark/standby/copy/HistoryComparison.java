package io.tidemark.standby.copy;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.backup.SnapshotContents;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.history.BackupCursor;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.StoredRecord;
import io.tidemark.standby.cluster.StandbyException;
import java.io.IOException;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Compares the history that a standby has with a later snapshot of its source. Both are in the
 * order of revisions, so it holds only the puts of one revision. For one use; blocks on disk I/O.
 */
final class HistoryComparison {
  private final ReadView view;
  private final long nextRevision;
  private final long sourceCompacted;
  private final BackupCursor cursor;
  private final Consumer<KeyValue> onStale;
  private final NavigableMap<ByteString, KeyValue> unmatched =
      new TreeMap<>(KeyComparator::compare);
  private long revision;
  private @Nullable StoredRecord head;

  private HistoryComparison(
      ReadView view,
      long nextRevision,
      long sourceCompacted,
      BackupCursor cursor,
      Consumer<KeyValue> onStale) {
    this.view = view;
    this.nextRevision = nextRevision;
    this.sourceCompacted = sourceCompacted;
    this.cursor = cursor;
    this.onStale = onStale;
    this.head = cursor.next();
  }

  /**
   * Visits the stale keys: those whose current version the source has replaced or deleted, in a
   * revision that it has since compacted.
   *
   * @param nextRevision the first revision that the view lacks, or has only in part
   * @throws StandbyException.Contradiction if the snapshot contradicts the view
   */
  static void forEachStaleKey(
      ReadView view, long nextRevision, SnapshotContents snapshot, Consumer<KeyValue> visitor)
      throws IOException {
    try (BackupCursor cursor = view.backupCursor(() -> {})) {
      HistoryComparison comparison =
          new HistoryComparison(view, nextRevision, snapshot.compactRevision(), cursor, visitor);
      snapshot.forEachEvent(1, nextRevision, (event, sub) -> comparison.match(event));
      comparison.advanceTo(Long.MAX_VALUE);
    }
  }

  /**
   * Fails if the snapshot has an older version of a key than the view. After a restore with a bump,
   * the newer one would pass for stale, and the key would be lost.
   */
  static void requireNoOlderVersion(ReadView view, long nextRevision, SnapshotContents snapshot)
      throws IOException {
    if (snapshot.isCompactionFinished()) {
      snapshot.forEachEvent(
          1,
          Math.min(nextRevision, snapshot.compactRevision()) - 1,
          (event, sub) -> {
            if (isPut(event) && !event.getKv().equals(view.get(event.getKv().getKey(), 0))) {
              throw differs(event.getKv());
            }
          });
    }
  }

  static StandbyException differs(KeyValue kv) {
    return new StandbyException.Contradiction(
        "its revision %d differs in the key %s"
            .formatted(kv.getModRevision(), StandbyException.quote(kv.getKey())));
  }

  private static boolean isPut(Event event) {
    return event.getType() == Event.EventType.PUT;
  }

  private void match(Event event) {
    if (!isPut(event)) {
      return;
    }
    KeyValue kv = event.getKv();
    advanceTo(kv.getModRevision());
    KeyValue copied = unmatched.remove(kv.getKey());
    boolean mustBeCopied =
        revision < nextRevision && revision > Math.max(sourceCompacted, view.compactRevision());
    if (copied == null ? mustBeCopied : !copied.equals(kv)) {
      throw differs(kv);
    }
  }

  private void advanceTo(long target) {
    if (target == revision) {
      return;
    }
    revision = target;
    unmatched.values().forEach(this::onMissing);
    unmatched.clear();
    for (; head != null && head.main() <= target; head = cursor.next()) {
      if (head.tombstone()) {
        continue;
      }
      if (head.main() == target) {
        unmatched.put(head.kv().getKey(), head.kv());
      } else {
        onMissing(head.kv());
      }
    }
  }

  /** Handles a version that only the view has. */
  private void onMissing(KeyValue kv) {
    KeyValue current = view.get(kv.getKey(), 0);
    boolean isCurrent = current != null && current.getModRevision() == kv.getModRevision();
    if (kv.getModRevision() > sourceCompacted || (isCurrent && nextRevision > sourceCompacted)) {
      throw differs(kv);
    }
    if (isCurrent) {
      onStale.accept(
          KeyValue.newBuilder().setKey(kv.getKey()).setModRevision(kv.getModRevision()).build());
    }
  }
}
