package io.tidemark.mvcc;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.hash.KvHash;
import io.tidemark.mvcc.hash.KvHashCursor;
import io.tidemark.mvcc.hash.KvHasher;
import io.tidemark.mvcc.history.BackupCursor;
import io.tidemark.mvcc.history.EventFilter;
import io.tidemark.mvcc.history.HistoryCursor;
import io.tidemark.mvcc.history.KeyVersionScanner;
import io.tidemark.mvcc.model.AppliedPosition;
import io.tidemark.mvcc.model.CompactedException;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.KeyVersion;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.mvcc.model.ResponseTooLargeException;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.mvcc.read.RangeExecutor;
import io.tidemark.mvcc.read.SharedSnapshot;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An immutable view of the store: its revision, compact revision and applied position belong
 * together with everything that is read through it, whatever is written meanwhile.
 *
 * <p>Any one thread at a time. Reads may block on the disk. Revision arguments that are not
 * positive mean this view's own revision. A view pins what it shows, so it must be closed soon; it
 * may outlive the store, whose files stay open until then.
 *
 * <p>Reads throw {@link RevisionException} for a revision outside {@code [compactRevision,
 * revision]} and {@link StorageException} when the storage engine fails.
 */
public final class ReadView implements AutoCloseable {
  private final SharedSnapshot snapshot;
  private final StoreReader reader;
  private final AtomicLong openViews;
  private long remainingResponseBytes = Long.MAX_VALUE;
  private boolean closed;

  /** Takes over one use of {@code snapshot}. */
  ReadView(SharedSnapshot snapshot, AtomicLong openViews) {
    this.openViews = openViews;
    openViews.incrementAndGet();
    this.snapshot = snapshot;
    this.reader = snapshot.reader();
  }

  /** Newest revision in this view; 1 for an empty store. */
  public long revision() {
    return reader.state().revision();
  }

  /** Oldest readable revision; -1 when the store was never compacted. */
  public long compactRevision() {
    return reader.state().compactRevision();
  }

  public AppliedPosition applied() {
    return reader.state().applied();
  }

  /** From now on all answers to range queries may take so many bytes together. */
  public void limitResponseBytes(long bytes) {
    remainingResponseBytes = bytes;
  }

  /**
   * Accounts for a part of the response that the caller builds itself.
   *
   * @throws ResponseTooLargeException if it exceeds {@link #limitResponseBytes}
   */
  public void reserveResponseBytes(long bytes) {
    if (bytes > remainingResponseBytes) {
      throw new ResponseTooLargeException(remainingResponseBytes);
    }
    remainingResponseBytes -= bytes;
  }

  /**
   * Answers a range query.
   *
   * @throws ResponseTooLargeException above the limit; a smaller query may still be answered
   */
  public RangeResult range(RangeQuery query) {
    RangeResult result = RangeExecutor.execute(checkedReader(), query, remainingResponseBytes);
    remainingResponseBytes -= result.kvs().size();
    return result;
  }

  /** The pair at {@code revision}; null if the key didn't exist then. */
  public @Nullable KeyValue get(ByteString key, long revision) {
    StoreReader storeReader = checkedReader();
    VersionedValue found = storeReader.find(key, storeReader.resolve(revision));
    return found == null ? null : found.toKeyValue(key);
  }

  /** Visits the pairs at {@code revision} in ascending key order until the visitor says false. */
  public void forEach(KeyRange range, long revision, Predicate<KeyValue> visitor) {
    checkedReader().forEach(range, revision, visitor);
  }

  /**
   * Visits the versions of a key that were made below {@code before} and can still be read, and the
   * deletions between them, newest first, until the visitor says false. A {@code before} that is
   * not positive means all.
   */
  public void forEachVersion(ByteString key, long before, Predicate<KeyVersion> visitor) {
    long bound = before <= 0 ? revision() + 1 : Math.min(before, revision() + 1);
    KeyVersionScanner.visit(checkedReader(), key, bound, visitor);
  }

  /** Number of keys that existed at {@code revision}. */
  public long count(KeyRange range, long revision) {
    StoreReader storeReader = checkedReader();
    return storeReader.count(range, storeReader.resolve(revision));
  }

  /**
   * What happened from {@code fromRevision} on up to this view's revision. The cursor keeps what it
   * needs: this view may be closed before it.
   *
   * @param withPrevKv whether changes carry the previous pairs, which costs a read each
   * @throws CompactedException if {@code fromRevision} is below the compact revision
   */
  public HistoryCursor history(long fromRevision, boolean withPrevKv) {
    EventFilter all =
        new EventFilter() {
          @Override
          public boolean matches(ByteString key, boolean deletion) {
            return true;
          }

          @Override
          public boolean needsPrevKv(ByteString key, boolean deletion) {
            return withPrevKv;
          }
        };
    return history(fromRevision, all, Long.MAX_VALUE);
  }

  /**
   * As above, with the wanted changes only; a revision without any comes empty, so that a reader
   * may stop there, or is left out if it is outside the interest's span. Cheaper than sorting them
   * out afterwards: nothing is built for the others.
   *
   * @param maxBytes heap for one revision, copies that are made to send it included; one that takes
   *     more comes without its changes, as {@link RevisionBatch#NOT_LOADED}
   */
  public HistoryCursor history(long fromRevision, EventFilter filter, long maxBytes) {
    StoreReader storeReader = checkedReader();
    if (fromRevision < compactRevision()) {
      throw new CompactedException(fromRevision, compactRevision());
    }
    HistoryCursor.ScanOptions options = new HistoryCursor.ScanOptions(filter, maxBytes);
    return HistoryCursor.open(snapshot, storeReader, Math.max(fromRevision, 0), options);
  }

  /**
   * All that a compacted store has to keep, ascending by revision: what a backup is made of. The
   * cursor keeps what it needs: this view may be closed before it.
   *
   * @param throttle called every few dozen rows while the cursor looks for what is older than the
   *     compact revision; may block, and throw to give up
   */
  public BackupCursor backupCursor(Runnable throttle) {
    return BackupCursor.open(snapshot, checkedReader(), throttle);
  }

  public @Nullable ByteString tableGet(SystemTable table, ByteString key) {
    return checkedReader().tableGet(table, key);
  }

  /** Visits a table's rows in ascending key order. */
  public void tableScan(SystemTable table, BiConsumer<ByteString, ByteString> visitor) {
    tableScanWhile(
        table,
        ByteString.EMPTY,
        (key, value) -> {
          visitor.accept(key, value);
          return true;
        });
  }

  /**
   * Visits the rows whose key begins with {@code prefix} in ascending order, until the visitor
   * returns false.
   *
   * @return whether the visitor accepted every row
   */
  public boolean tableScanWhile(
      SystemTable table, ByteString prefix, BiPredicate<ByteString, ByteString> visitor) {
    return checkedReader().tableScan(table, prefix, visitor);
  }

  /** Hashes what is logically there at {@code revision}. Reads the whole store: for tests. */
  public KvHash hash(long revision) {
    StoreReader storeReader = checkedReader();
    long resolved = storeReader.resolve(revision);
    int hash = KvHasher.compute(storeReader, resolved);
    return new KvHash(resolved, compactRevision(), applied().index(), hash);
  }

  /**
   * As {@link #hash}, piece by piece. The cursor keeps what it needs: this view may be closed
   * before it.
   *
   * @throws RevisionException for a revision outside the bounds
   */
  public KvHashCursor hashCursor(long revision) {
    StoreReader storeReader = checkedReader();
    return KvHashCursor.open(snapshot, storeReader, storeReader.resolve(revision), true);
  }

  /**
   * As {@link #hashCursor}, but hashes only the versions visible at {@code revision}, so the result
   * is the same for every compact revision.
   *
   * @throws RevisionException for a revision outside the bounds
   */
  public KvHashCursor visibleKeysHashCursor(long revision) {
    StoreReader storeReader = checkedReader();
    return KvHashCursor.open(snapshot, storeReader, storeReader.resolve(revision), false);
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      openViews.decrementAndGet();
      snapshot.release();
    }
  }

  /** For tests. */
  SharedSnapshot snapshot() {
    return snapshot;
  }

  private StoreReader checkedReader() {
    if (closed) {
      throw new IllegalStateException("the view is closed");
    }
    return reader;
  }
}
