package io.tidemark.watch.history;

import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.history.EventFilter;
import io.tidemark.mvcc.history.HistoryCursor;
import io.tidemark.mvcc.history.RevisionFragment;
import io.tidemark.mvcc.model.RevisionBatch;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/** A {@link WatchHistory} backed by the member's MVCC store. */
public final class MvccWatchHistory implements WatchHistory {
  /** The heap limit for one revision, including its encoded events. */
  private static final long MAX_REVISION_BYTES = MemoryBudget.Heap.current().largestRevisionBytes();

  /** How many readers may load a revision of up to {@link #MAX_REVISION_BYTES} at a time. */
  private static final int MAX_LARGE_READERS = 1;

  private final HistorySource source;
  private final long smallRevisionBytes;
  private final Semaphore largeReaders = new Semaphore(MAX_LARGE_READERS, true);

  /**
   * Creates an instance.
   *
   * @param smallRevisionBytes the heap bytes of a revision above which a reader waits for its turn
   *     to load it
   */
  public MvccWatchHistory(HistorySource source, long smallRevisionBytes) {
    this.source = source;
    this.smallRevisionBytes = smallRevisionBytes;
  }

  /**
   * Creates an instance for a number of concurrent readers. The largest revision that a reader can
   * load does not depend on that number, and the heap that they need together stays bounded.
   */
  public static MvccWatchHistory forReaders(HistorySource source, int readers) {
    return new MvccWatchHistory(
        source,
        readers <= MAX_LARGE_READERS
            ? MAX_REVISION_BYTES
            : MemoryBudget.Heap.current().smallRevisionsBytes() / readers);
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
  public long maxResponseBytes() {
    return MemoryBudget.Heap.current().largestWatchResponseBytes();
  }

  @Override
  public Snapshot openSnapshot() {
    return new ViewSnapshot(source.view());
  }

  @Override
  public Snapshot openSnapshot(ReadView view) {
    return new ViewSnapshot(view.duplicate());
  }

  private final class ViewSnapshot implements Snapshot {
    private final ReadView view;

    ViewSnapshot(ReadView view) {
      this.view = view;
    }

    @Override
    public long revision() {
      return view.revision();
    }

    @Override
    public long compactRevision() {
      return view.compactRevision();
    }

    @Override
    public Snapshot duplicate() {
      return openSnapshot(view);
    }

    @Override
    public BatchIterator readFrom(long revision, EventFilter filter) {
      return new CursorBatchIterator(view, revision, filter);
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

  private final class CursorBatchIterator implements BatchIterator {
    private final ReadView view;
    private final EventFilter filter;
    private HistoryCursor cursor;
    private boolean holdsPermit;

    CursorBatchIterator(ReadView view, long revision, EventFilter filter) {
      this.view = view;
      this.filter = filter;
      this.cursor = view.history(revision, filter, smallRevisionBytes);
    }

    @Override
    public @Nullable RevisionBatch next() {
      RevisionBatch batch = cursor.next() ? cursor.batch() : null;
      if (batch == null
          || batch.isLoaded()
          || holdsPermit
          || smallRevisionBytes >= MAX_REVISION_BYTES) {
        return batch;
      }
      largeReaders.acquireUninterruptibly();
      holdsPermit = true;
      HistoryCursor previous = cursor;
      cursor = view.history(batch.revision(), filter, MAX_REVISION_BYTES);
      previous.close();
      return next();
    }

    @Override
    public void close() {
      if (holdsPermit) {
        holdsPermit = false;
        largeReaders.release();
      }
      cursor.close();
    }
  }
}
