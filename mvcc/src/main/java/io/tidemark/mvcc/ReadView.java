package io.tidemark.mvcc;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.common.log.LogPosition;
import io.tidemark.mvcc.history.BackupCursor;
import io.tidemark.mvcc.history.EventFilter;
import io.tidemark.mvcc.history.HistoryCursor;
import io.tidemark.mvcc.history.KeyVersionScanner;
import io.tidemark.mvcc.history.KvHash;
import io.tidemark.mvcc.history.KvHashCursor;
import io.tidemark.mvcc.history.UsageScanner;
import io.tidemark.mvcc.model.CompactedException;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.KeyVersion;
import io.tidemark.mvcc.model.LargeSortException;
import io.tidemark.mvcc.model.LongReadException;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.mvcc.model.ResponseTooLargeException;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.mvcc.model.SortTarget;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.mvcc.read.EarlierWrites;
import io.tidemark.mvcc.read.PartialRevisionReader;
import io.tidemark.mvcc.read.RangeScan;
import io.tidemark.mvcc.read.RevisionReader;
import io.tidemark.mvcc.read.SharedSnapshot;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.schema.VersionedValue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of the store; the counterpart of etcd's read transaction. Its revision,
 * compact revision and applied position are consistent with everything read through it, regardless
 * of concurrent writes.
 *
 * <p>Not thread-safe, but may be passed between threads. Reads may block on disk I/O. A revision
 * argument of 0 or less means the view's own revision. A view pins a RocksDB snapshot, so it must
 * be closed promptly; what waits for a client holds a {@link #pin} instead. It may outlive the
 * store, whose files then stay open until the view is closed.
 *
 * <p>Reads throw {@link RevisionException} for a revision outside {@code [compactRevision,
 * revision]} and {@link StorageException} if RocksDB fails.
 */
public final class ReadView implements AutoCloseable {
  /** Enough for a page of large objects. A larger response is measured, and then read in chunks. */
  private static final long MAX_FIRST_BYTES = 8 << 20;

  /** Starting a read costs as much as passing this many keys. */
  private static final int KEYS_PER_READ = 16;

  private final SharedSnapshot snapshot;
  private final StoreReader reader;
  private final AtomicLong openViews;
  private final PinRegistry pins;
  private final PinRegistry.@Nullable Mark compactedAt;
  private long remainingResponseBytes = Long.MAX_VALUE;
  private long remainingFirstBytes = MAX_FIRST_BYTES;
  private long maxSortBytes = Long.MAX_VALUE;
  private long remainingKeys = Long.MAX_VALUE;
  private @Nullable RangeScan sortedScan;
  private boolean closed;

  /**
   * Takes ownership of one reference to {@code snapshot}.
   *
   * @param compactedAt that of the pin from which the view is opened, if any
   */
  ReadView(
      SharedSnapshot snapshot,
      AtomicLong openViews,
      PinRegistry pins,
      PinRegistry.@Nullable Mark compactedAt) {
    this.pins = pins;
    this.compactedAt = compactedAt;
    this.openViews = openViews;
    openViews.incrementAndGet();
    this.snapshot = snapshot;
    this.reader = snapshot.reader();
  }

  /** Returns the view's revision, which is 1 for an empty store. */
  public long revision() {
    return reader.state().revision();
  }

  /** Returns the oldest readable revision, or -1 if the store was never compacted. */
  public long compactRevision() {
    return reader.state().compactRevision();
  }

  /** Opens another view of the same state, which the caller must close. Does not block. */
  public ReadView duplicate() {
    return new ReadView(snapshot.share(), openViews, pins, compactedAt);
  }

  /**
   * Keeps this view's state readable, whether or not the view is closed, until the pin expires or
   * the caller closes it. Does not block.
   */
  public PinnedView pin() {
    return pins.pin(snapshot, compactedAt, false);
  }

  /**
   * Like {@link #pin}, for a reader that needs only the keys at one revision and later ones. The
   * pin holds nothing, and opens views of the latest state, until a compaction passes the revision.
   */
  public PinnedView pinRevision(long revision) {
    return revision < compactRevision() ? pin() : pins.pinRevision(revision, snapshot, compactedAt);
  }

  /**
   * Like {@link #pin}, for a backup, which must succeed however busy the store is. The pin has no
   * limit in bytes, and lasts for as long as it is {@linkplain PinnedView#renew renewed}.
   */
  public PinnedView pinForBackup() {
    return pins.pin(snapshot, compactedAt, true);
  }

  public LogPosition applied() {
    return reader.state().applied();
  }

  /** Limits the total size of what the next response encodes at once. */
  public void limitResponseBytes(long bytes) {
    remainingResponseBytes = bytes;
    remainingFirstBytes = Math.min(bytes, MAX_FIRST_BYTES);
  }

  /**
   * Limits the heap of the keys that the next response sorts. It keeps those of one range at a
   * time.
   *
   * @param sorted the {@link #sortedScan} of the response's previous view
   */
  public void limitSort(long bytes, @Nullable RangeScan sorted) {
    maxSortBytes = bytes;
    sortedScan = sorted;
  }

  /** Returns the last range that was sorted by another field than the key. */
  public @Nullable RangeScan sortedScan() {
    return sortedScan;
  }

  /**
   * Makes {@link #scan} and {@link #forEach} throw {@link LongReadException} before they would
   * together pass more keys, or sort or visit the values of a range.
   *
   * @param keys {@link Long#MAX_VALUE} for no limit
   */
  public void limitKeys(long keys) {
    remainingKeys = keys;
  }

  /**
   * Charges a read to {@link #limitKeys}.
   *
   * @param revision the one that it reads. Each later revision may have created or deleted a key,
   *     which the count of a range passes.
   * @param limit the most keys that it passes, whatever its range has
   */
  private void reserveKeys(
      RevisionReader source, long revision, KeyRange range, long limit, boolean readsValues) {
    if (remainingKeys == Long.MAX_VALUE) {
      return;
    }
    remainingKeys -= KEYS_PER_READ;
    if (!range.isSingle()) {
      remainingKeys -= revision() - reader.resolve(revision);
    }
    if (!range.isSingle() && remainingKeys >= 0) {
      remainingKeys -= limit <= remainingKeys ? limit : source.count(range);
    }
    if (remainingKeys < 0 || (readsValues && !range.isSingle())) {
      throw new LongReadException();
    }
  }

  /**
   * Subtracts {@code bytes} from the remaining response size limit, for a part of the response that
   * the caller builds itself.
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
   * Executes a range query, and encodes all of its result.
   *
   * @throws ResponseTooLargeException if that exceeds {@link #limitResponseBytes}
   */
  public RangeResult range(RangeQuery query) {
    RangeResult result =
        newScan(query, EarlierWrites.NONE, RangeResponse.KVS_FIELD_NUMBER, remainingResponseBytes)
            .toResult();
    remainingResponseBytes -= result.kvs().size();
    return result;
  }

  /**
   * Executes a range query whose result may have any size. The scans of one response together
   * encode only its first bytes; {@link #read} encodes the rest.
   *
   * @param earlierWrites the writes of the next revision that the query sees
   * @param fieldNumber that of the key-values in their response
   * @throws LargeSortException if the keys to sort exceed {@link #limitSort}
   */
  public RangeScan scan(RangeQuery query, EarlierWrites earlierWrites, int fieldNumber) {
    RangeScan scan = newScan(query, earlierWrites, fieldNumber, remainingFirstBytes);
    remainingFirstBytes = scan.isEncoded() ? remainingFirstBytes - scan.bytes() : 0;
    return scan;
  }

  /** Makes the further scans of a response only measure their results. */
  public void measureOnly() {
    remainingFirstBytes = 0;
  }

  /** Encodes a part of a scan of this or an earlier view; see {@link RangeScan#read}. */
  public ByteString read(RangeScan scan, long offset, long maxKeys, long targetBytes) {
    if (!scan.query().isInKeyOrder() && scan != sortedScan) {
      dropSortedKeys();
      sortedScan = scan;
    }
    RevisionReader source = source(scan.revision(), scan.earlierWrites());
    return scan.read(source, offset, maxKeys, targetBytes, maxSortBytes);
  }

  private RangeScan newScan(
      RangeQuery query, EarlierWrites earlierWrites, int fieldNumber, long firstBytes) {
    long revision = reader.resolve(query.revision());
    RevisionReader source = source(revision, earlierWrites);
    reserveKeys(
        source, revision, query.range(), query.maxPassedKeys(), query.target() == SortTarget.VALUE);
    if (!query.isInKeyOrder()) {
      dropSortedKeys();
    }
    RangeScan scan =
        new RangeScan(
            source, revision, query, earlierWrites, fieldNumber, firstBytes, maxSortBytes);
    sortedScan = query.isInKeyOrder() ? sortedScan : scan;
    return scan;
  }

  private void dropSortedKeys() {
    if (sortedScan != null) {
      sortedScan.dropSortedKeys();
    }
  }

  private RevisionReader source(long revision, EarlierWrites earlierWrites) {
    return PartialRevisionReader.of(checkedReader(), reader.resolve(revision), earlierWrites);
  }

  /** Returns the key-value at {@code revision}, or null if the key did not exist then. */
  public @Nullable KeyValue get(ByteString key, long revision) {
    StoreReader storeReader = checkedReader();
    VersionedValue found = storeReader.findRow(key, storeReader.resolve(revision));
    return found == null ? null : storeReader.withValue(key.toByteArray(), found).toKeyValue(key);
  }

  /**
   * Visits the key-values at {@code revision} in ascending key order until the visitor returns
   * false.
   */
  public void forEach(
      KeyRange range, long revision, boolean withValues, Predicate<KeyValue> visitor) {
    RevisionReader source = checkedReader().at(reader.resolve(revision));
    reserveKeys(source, revision, range, Long.MAX_VALUE, withValues);
    source.forEach(range, withValues, visitor);
  }

  /**
   * Visits the readable versions and tombstones of a key, newest first, until the visitor returns
   * false.
   *
   * @param before the exclusive upper bound of the revisions; 0 or less for no bound
   */
  public void forEachVersion(ByteString key, long before, Predicate<KeyVersion> visitor) {
    long bound = before <= 0 ? revision() + 1 : Math.min(before, revision() + 1);
    KeyVersionScanner.visit(checkedReader(), key, bound, visitor);
  }

  /** Like {@link WriteTxn#deletionRevision}. */
  public long deletionRevision(ByteString key) {
    return KeyVersionScanner.deletionRevision(checkedReader(), key, compactRevision());
  }

  /** Visits the sizes of the readable versions of a range; see {@link UsageScanner#scan}. */
  public boolean scanUsage(KeyRange range, long before, UsageScanner.Visitor visitor) {
    return UsageScanner.scan(checkedReader(), range, before, visitor);
  }

  /** See {@link UsageScanner#scanChangedKeys}. */
  public boolean scanUsageOfChangedKeys(KeyRange range, UsageScanner.Visitor visitor) {
    return UsageScanner.scanChangedKeys(checkedReader(), range, visitor);
  }

  /** Returns the number of keys in {@code range} at {@code revision}. */
  public long count(KeyRange range, long revision) {
    StoreReader storeReader = checkedReader();
    return storeReader.count(range, storeReader.resolve(revision));
  }

  /**
   * Opens a cursor over the changes from {@code fromRevision} through this view's revision that
   * match {@code filter}, without decoding the others. The cursor remains valid after this view is
   * closed. A revision with no match is returned empty, so that the caller can stop there, or may
   * be skipped if it is outside {@link EventFilter#ranges}.
   *
   * @param maxBytes the heap limit for one revision, including the copies made to send it; a larger
   *     revision is returned without its changes, as {@link RevisionBatch#NOT_LOADED}
   * @throws CompactedException if {@code fromRevision} is below the compact revision
   */
  public HistoryCursor history(long fromRevision, EventFilter filter, long maxBytes) {
    if (fromRevision < checkedReader().state().compactRevision()) {
      throw new CompactedException(fromRevision, compactRevision());
    }
    return new HistoryCursor(snapshot, Math.max(fromRevision, 0), filter, maxBytes);
  }

  /**
   * Opens a cursor over the records of a backup, in ascending revision order. The cursor remains
   * valid after this view is closed.
   *
   * @param throttle called every few dozen rows; may block, or throw to abort the backup
   */
  public BackupCursor backupCursor(Runnable throttle) {
    return backupCursor(0, 0, throttle);
  }

  /** Like {@link #backupCursor(Runnable)}, from a sub-revision on. */
  public BackupCursor backupCursor(long main, int sub, Runnable throttle) {
    return new BackupCursor(snapshot, checkedReader(), main, sub, throttle);
  }

  public @Nullable ByteString tableGet(SystemTable table, ByteString key) {
    return checkedReader().tableGet(table, key);
  }

  /** Visits the rows of a system table in ascending key order. */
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

  /**
   * Visits the rows at and after {@code first} in ascending order, until the visitor returns false.
   */
  public void tableScanFrom(
      SystemTable table, ByteString first, BiPredicate<ByteString, ByteString> visitor) {
    checkedReader().tableScanFrom(table, first, visitor);
  }

  /**
   * Computes the KV hash at {@code revision}. Reads the whole store in one call, so it is meant for
   * tests.
   */
  public KvHash hash(long revision) {
    try (KvHashCursor cursor = hashCursor(revision)) {
      while (!cursor.advance(Integer.MAX_VALUE)) {
        // Continue until all rows are hashed.
      }
      return cursor.result();
    }
  }

  /**
   * Opens a cursor that computes the same result as {@link #hash} incrementally. The cursor remains
   * valid after this view is closed.
   *
   * @throws RevisionException if the revision is compacted or in the future
   */
  public KvHashCursor hashCursor(long revision) {
    return new KvHashCursor(snapshot, checkedReader().resolve(revision), true);
  }

  /**
   * Opens a cursor like {@link #hashCursor} that hashes only the versions visible at {@code
   * revision}, so the result does not depend on the compact revision.
   *
   * @throws RevisionException if the revision is compacted or in the future
   */
  public KvHashCursor visibleKeysHashCursor(long revision) {
    return new KvHashCursor(snapshot, checkedReader().resolve(revision), false);
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      openViews.decrementAndGet();
      snapshot.release();
    }
  }

  /**
   * Opens a view of this state in which the history from an earlier compact revision is readable.
   * Physical compaction must not have passed that revision.
   */
  ReadView withCompactRevision(long revision) {
    return new ReadView(snapshot.withCompactRevision(revision), openViews, pins, null);
  }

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
