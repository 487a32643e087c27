package io.tidemark.watch.history;

import io.tidemark.mvcc.PinnedView;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.history.EventFilter;
import io.tidemark.mvcc.history.HistoryCursor;
import io.tidemark.mvcc.history.RevisionFragment;
import io.tidemark.mvcc.model.RevisionBatch;
import org.jspecify.annotations.Nullable;

/** A {@link WatchHistory} backed by the member's MVCC store. */
public final class MvccWatchHistory implements WatchHistory {
  private final HistorySource source;

  public MvccWatchHistory(HistorySource source) {
    this.source = source;
  }

  @Override
  public long revision() {
    return source.revision();
  }

  @Override
  public long compactRevision() {
    return source.compactRevision();
  }

  @Override
  public Snapshot openSnapshot() {
    return new ViewSnapshot(source.view());
  }

  @Override
  public Pin pin(ReadView view) {
    return new ViewPin(view.pin(), view.compactRevision());
  }

  private record ViewPin(PinnedView pin, long compactRevision) implements Pin {
    @Override
    public boolean isExpired() {
      return pin.isExpired();
    }

    @Override
    public @Nullable Snapshot open() {
      ReadView view = pin.open();
      return view == null ? null : new ViewSnapshot(view);
    }

    @Override
    public void close() {
      pin.close();
    }
  }

  private record ViewSnapshot(ReadView view) implements Snapshot {
    @Override
    public long revision() {
      return view.revision();
    }

    @Override
    public long compactRevision() {
      return view.compactRevision();
    }

    @Override
    public BatchIterator readFrom(long revision, EventFilter filter, long maxRevisionBytes) {
      return new CursorBatchIterator(view.history(revision, filter, maxRevisionBytes));
    }

    @Override
    public RevisionFragment readFragment(
        long revision, int fromSub, EventFilter filter, long maxBytes) {
      try (HistoryCursor cursor = view.history(revision, filter, maxBytes)) {
        return cursor.readFragment(fromSub);
      }
    }

    @Override
    public void close() {
      view.close();
    }
  }

  private record CursorBatchIterator(HistoryCursor cursor) implements BatchIterator {
    @Override
    public @Nullable RevisionBatch next() {
      return cursor.next() ? cursor.batch() : null;
    }

    @Override
    public void close() {
      cursor.close();
    }
  }
}
