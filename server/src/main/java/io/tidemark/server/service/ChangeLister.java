package io.tidemark.server.service;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.api.tidemarkpb.ChangesCursor;
import io.tidemark.api.tidemarkpb.ChangesRequest;
import io.tidemark.api.tidemarkpb.ChangesResponse;
import io.tidemark.api.tidemarkpb.KeyVersion;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.history.EventFilter;
import io.tidemark.mvcc.history.HistoryCursor;
import io.tidemark.mvcc.history.RevisionFragment;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.KeyRangeSet;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.statemachine.stamp.RevisionStamp;
import io.tidemark.statemachine.stamp.StampTable;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists one page of the changes in a range. It replays the history as for a watcher, and adds the
 * time and the user of each revision. Pages are short and share no view, so a listing neither
 * occupies a thread nor delays compaction. Not thread-safe.
 */
final class ChangeLister implements EventFilter {
  /** A page ends after about this many bytes of rows, whether or not they are listed. */
  private static final int PAGE_BYTES = 1 << 20;

  private final ReadView view;
  private final ChangesRequest request;
  private final HistoryAccess access;
  private final List<KeyRange> ranges;
  private final KeyRangeSet keys = new KeyRangeSet();
  private final ChangesResponse.Builder response = ChangesResponse.newBuilder();
  private long bytes;

  private ChangeLister(ReadView view, HistoryAccess access, ChangesRequest request) {
    this.view = view;
    this.request = request;
    this.access = access;
    KeyRangeSet excluded = new KeyRangeSet();
    request.getExcludedPrefixesList().forEach(prefix -> excluded.add(KeyRange.prefix(prefix)));
    this.ranges =
        access.listedRanges().stream()
            .flatMap(part -> excluded.complementIn(part).stream())
            .toList();
    ranges.forEach(keys::add);
  }

  /**
   * Returns the response without a header.
   *
   * @param from where to start, or else at the compact revision if that is later
   */
  static ChangesResponse.Builder list(
      ReadView view, HistoryAccess access, ChangesRequest request, ChangesCursor from) {
    ChangeLister lister = new ChangeLister(view, access, request);
    ChangesCursor.Builder cursor = from.toBuilder();
    if (cursor.getRevision() < view.compactRevision()) {
      cursor.setRevision(view.compactRevision()).clearSubRevision();
      RevisionStamp oldest = StampTable.ceiling(view, 0);
      lister
          .response
          .setCompactRevision(view.compactRevision())
          .setOldestTimeMillis(oldest == null ? 0 : oldest.timeMillis());
    }
    if (cursor.getLastRevision() == 0) {
      cursor.setLastRevision(view.revision());
    }
    if (!lister.ranges.isEmpty() && lister.readPage(cursor)) {
      lister.response.setCursor(cursor);
    }
    return lister.response.setOnlyDeletedKeys(request.getOnlyDeletedKeys());
  }

  /** Advances the cursor, and returns whether there may be further changes. */
  private boolean readPage(ChangesCursor.Builder cursor) {
    if (cursor.getSubRevision() == 0) {
      try (HistoryCursor history = view.history(cursor.getRevision(), this, PAGE_BYTES)) {
        do {
          if (!history.next() || history.batch().revision() > cursor.getLastRevision()) {
            return false;
          }
          cursor.setRevision(history.batch().revision());
          if (!history.batch().isLoaded()) {
            return readFragment(cursor);
          }
          add(history.batch());
        } while (bytes < PAGE_BYTES);
        cursor.setRevision(history.position());
        return true;
      }
    }
    return readFragment(cursor);
  }

  private boolean readFragment(ChangesCursor.Builder cursor) {
    try (HistoryCursor history = view.history(cursor.getRevision(), this, PAGE_BYTES)) {
      RevisionFragment fragment = history.readFragment(cursor.getSubRevision());
      add(fragment.batch());
      cursor.setSubRevision(fragment.nextSub());
      if (fragment.nextSub() == 0) {
        cursor.setRevision(cursor.getRevision() + 1);
      }
      return true;
    }
  }

  private void add(RevisionBatch batch) {
    bytes += batch.bytes();
    if (batch.changes().isEmpty()) {
      return;
    }
    RevisionStamp stamp = StampTable.find(view, batch.revision());
    if (isSelected(stamp)) {
      for (Change change : batch.changes()) {
        if (request.getOnlyDeletedKeys() && exists(change.current().getKey())) {
          continue;
        }
        KeyVersion version = describe(change, stamp);
        view.reserveResponseBytes(2L * version.getSerializedSize()); // as read and as sent
        bytes += version.getUser().length();
        response.addChanges(version);
      }
    }
  }

  private boolean exists(ByteString key) {
    boolean[] exists = {false};
    view.forEachVersion(
        key,
        0,
        latest -> {
          exists[0] = latest.kv() != null;
          bytes += latest.kv() == null ? 0 : latest.kv().getSerializedSize();
          return false;
        });
    return exists[0];
  }

  private boolean isSelected(@Nullable RevisionStamp stamp) {
    return (!request.hasUser() || request.getUser().equals(stamp == null ? "" : stamp.user()))
        && (request.getSinceMillis() == 0
            || (stamp != null && stamp.timeMillis() > request.getSinceMillis()));
  }

  private KeyVersion describe(Change change, @Nullable RevisionStamp stamp) {
    KeyValue kv = change.current();
    KeyVersion.Builder version =
        stamped(kv.getModRevision(), stamp, access.showsWriterOf(kv.getKey()))
            .setDeleted(change.deletion());
    if (!request.getValues()) {
      return version.setKv(kv.toBuilder().clearValue()).build();
    }
    if (change.previous() != null) {
      version.setPrevKv(change.previous());
    }
    // A key that one revision has created and deleted has no version.
    version.setSuperseded(!change.deletion());
    view.forEachVersion(
        kv.getKey(),
        0,
        latest -> {
          version.setSuperseded(
              latest.revision() != kv.getModRevision()
                  || (latest.kv() == null) != change.deletion());
          bytes += latest.kv() == null ? 0 : latest.kv().getSerializedSize();
          return false;
        });
    return version.setKv(kv).build();
  }

  /** Returns a version with the time and the user of its revision, if they are known. */
  static KeyVersion.Builder stamped(
      long revision, @Nullable RevisionStamp stamp, boolean showsWriter) {
    KeyVersion.Builder version =
        KeyVersion.newBuilder().setRevision(revision).setUserHidden(!showsWriter);
    return stamp == null
        ? version
        : version
            .setTimeMillis(stamp.timeMillis())
            .setUser(showsWriter ? stamp.user() : "")
            .setLeaseExpired(stamp.leaseExpiry());
  }

  @Override
  public List<KeyRange> ranges() {
    return ranges;
  }

  @Override
  public boolean matches(ByteString key, boolean deletion) {
    return keys.contains(key);
  }

  @Override
  public boolean needsPrevKv(ByteString key, boolean deletion) {
    return request.getValues();
  }
}
