package io.tidemark.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.history.KeyVersionScanner;
import io.tidemark.mvcc.model.KeyComparator;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.LeaseAttachments;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.mvcc.model.SizeListener;
import io.tidemark.mvcc.model.StoredRecord;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.mvcc.read.EarlierWrites;
import io.tidemark.mvcc.read.KeyValueCursor;
import io.tidemark.mvcc.read.RangeScan;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.schema.RevisionRow;
import io.tidemark.mvcc.schema.StoreState;
import io.tidemark.mvcc.schema.VersionChain;
import io.tidemark.mvcc.schema.VersionedValue;
import io.tidemark.mvcc.txn.DeferredDeletion;
import io.tidemark.mvcc.txn.KeyOverlay;
import io.tidemark.mvcc.txn.RevisionBatchFactory;
import io.tidemark.mvcc.txn.SystemTableOverlay;
import io.tidemark.mvcc.txn.TxnBatchWriter;
import io.tidemark.mvcc.txn.WriteEvent;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The write transaction for one Raft entry; the counterpart of etcd's {@code TxnWrite}. An entry
 * holds any number of commands (requests such as a put or a txn), and all changes of one command
 * share one new revision. Reads see the transaction's own writes.
 *
 * <p>Memory use grows neither with the size of the replaced values nor with the number of deleted
 * keys. Once the transaction {@linkplain #isFull() is full}, further deletions are recorded as
 * {@link DeferredDeletion}s, and the current command must be its last.
 *
 * <p>No change is visible or stored before {@link #commit()}; closing without a commit discards
 * them all. Confined to the apply thread.
 */
public final class WriteTxn implements AutoCloseable {
  private final MvccStore store;
  private final long maxSupersededBytes;
  private final StoreReader base;
  private final StoreState baseState;
  private final boolean loadsPrevKv;
  private final long term;
  private final long index;
  private final KeyOverlay keys;
  private final SystemTableOverlay tables;
  private final List<WriteEvent> commandEvents = new ArrayList<>();
  private final List<WriteEvent> finishedEvents = new ArrayList<>();
  private final List<RevisionBatch> batches = new ArrayList<>();
  private final List<DeferredDeletion> deferred = new ArrayList<>();

  /**
   * A range that encloses the keys whose deletion the current command has postponed until the
   * commit, or null if there are none.
   */
  private @Nullable KeyRange deferredSpan;

  /** The last range that was deleted, unless any key has been put since. */
  private @Nullable KeyRange emptied;

  private @Nullable SizeListener sizeListener;
  private long supersededBytes;
  private int nextSub;
  private int commands;
  private int proposals;
  private boolean loadsBackup;
  private boolean deletesOwnKey;
  private boolean done;

  WriteTxn(MvccStore store, StoreReader base, long term, long index, long maxSupersededBytes) {
    this.store = store;
    this.maxSupersededBytes = maxSupersededBytes;
    this.base = base;
    this.baseState = base.state();
    this.loadsPrevKv = store.isPrevKvWatched();
    this.term = term;
    this.index = index;
    this.keys = new KeyOverlay(base, store.recentWrites(), store.heap());
    this.tables = new SystemTableOverlay(base);
  }

  /** Returns what a version adds to the logical size of the store. A deletion has no value. */
  public static int logicalBytes(ByteString key, int valueBytes) {
    return RevisionRow.accountedBytes(key, valueBytes);
  }

  /** Reports all further changes of keys, also deferred deletions, as they are made. */
  public void setSizeListener(SizeListener listener) {
    sizeListener = listener;
  }

  /** Returns the current revision, including the finished commands of this transaction. */
  public long revision() {
    return keys.revision();
  }

  /**
   * Returns the oldest readable revision, including this transaction's compactions, or -1 if the
   * store was never compacted.
   */
  public long compactRevision() {
    return keys.compactRevision();
  }

  /**
   * Returns the latest key-value, including the current command's writes, or null if the key does
   * not exist.
   */
  public @Nullable KeyValue get(ByteString key, boolean withValue) {
    VersionedValue newest = keys.find(key);
    if (newest == null) {
      return null;
    }
    return withValue ? keys.findWithValue(key).toKeyValue(key) : newest.toKeyOnly(key);
  }

  /**
   * Returns the revision that deleted a key which does not exist, or 0 if there is none after the
   * compact revision. A key that one revision has created and deleted never existed. The current
   * command must not have written yet.
   */
  public long deletionRevision(ByteString key) {
    long own = keys.chain(key).lastDeletion();
    if (own == 0) {
      return KeyVersionScanner.deletionRevision(base, key, compactRevision());
    }
    return own > compactRevision() ? own : 0;
  }

  /**
   * Returns how often an existing key has been put after a revision that is not compacted. If the
   * key has been created since, the puts before that do not count.
   */
  public long putsAfter(ByteString key, long revision) {
    VersionChain chain = keys.chain(key);
    VersionedValue newest = Objects.requireNonNull(chain.newest());
    if (newest.createRevision() > revision) {
      return newest.version();
    }
    VersionedValue earlier = chain.visibleAt(revision);
    if (earlier == null || earlier.modRevision() > revision) {
      earlier = base.findRow(key, revision);
    }
    return newest.version() - (earlier == null ? 0 : earlier.version());
  }

  /** Returns the size of the value that {@link #get} would read, or 0. */
  public int valueBytes(ByteString key) {
    VersionedValue newest = keys.find(key);
    return newest == null ? 0 : newest.valueBytes();
  }

  /**
   * Executes a query for the latest version of a single key. Other queries must wait for a {@link
   * ReadView#scan view} of the committed transaction.
   */
  public RangeResult range(RangeQuery query) {
    if (!query.range().isSingle() || query.revision() > 0) {
      throw new IllegalArgumentException("not a query for the latest version of a single key");
    }
    return new RangeScan(
            keys,
            keys.revision(),
            query,
            EarlierWrites.NONE,
            RangeResponse.KVS_FIELD_NUMBER,
            Long.MAX_VALUE,
            Long.MAX_VALUE)
        .toResult();
  }

  /** Visits the latest key-values in ascending key order until the visitor returns false. */
  public void forEach(KeyRange range, boolean withValues, Predicate<KeyValue> visitor) {
    keys.forEach(range, withValues, visitor);
  }

  /** Returns how many keys and ranges this transaction has changed, which a scan may pass. */
  public int changes() {
    return keys.changes();
  }

  /**
   * Returns whether the versions that this transaction has replaced or deleted have reached its
   * threshold, in which case no further command may be started. The result depends only on the
   * store's content and the commands.
   */
  public boolean isFull() {
    return supersededBytes >= maxSupersededBytes;
  }

  /**
   * Puts a key as part of the current command.
   *
   * @return the replaced key-value without its value, or null if the key did not exist
   */
  public @Nullable KeyValue put(ByteString key, ByteString value, long lease) {
    ensureKeysWritable();
    VersionChain chain = keys.chain(key);
    VersionedValue old = chain.newest();
    if (old != null && keys.isDeferred(key)) {
      throw new IllegalStateException(
          "put of a key whose deletion was deferred; putLater must match it in the preceding"
              + " deleteRange");
    }
    long main = keys.revision() + 1;
    long createRevision = old == null ? main : old.createRevision();
    long version = old == null ? 1 : old.version() + 1;
    recordWrite(chain, newVersion(main, createRevision, version, lease, value));
    return old == null ? null : old.toKeyOnly(key);
  }

  private VersionedValue newVersion(
      long main, long createRevision, long version, long lease, ByteString value) {
    return new VersionedValue(
        main, nextSub, createRevision, version, lease, value, value.size(), false, false);
  }

  /**
   * Writes the records of a backup with their own revisions and versions. The first record may
   * continue the store's current revision.
   */
  public void load(List<StoredRecord> records) {
    loadsBackup = true;
    for (StoredRecord record : records) {
      if (record.main() != keys.revision() + 1) {
        skipTo(record.main() - 1);
      }
      nextSub = record.sub();
      copy(record.tombstone(), record.kv());
    }
    finishCommand();
  }

  /**
   * Writes a change that another store has made, with its create revision and its version, as part
   * of the current command.
   */
  public void copy(boolean tombstone, KeyValue kv) {
    ensureKeysWritable();
    long main = keys.revision() + 1;
    recordWrite(
        keys.chain(kv.getKey()),
        tombstone
            ? VersionedValue.newTombstone(main, nextSub)
            : newVersion(
                main, kv.getCreateRevision(), kv.getVersion(), kv.getLease(), kv.getValue()));
  }

  /** Ends the current command and sets the revision, for a history that has gaps. */
  public void skipTo(long revision) {
    finishCommand();
    keys.setRevision(revision);
  }

  /**
   * Deletes a range and returns the number of deleted keys. The current command must not put a key
   * in that range afterwards.
   */
  public int deleteRange(KeyRange range, Consumer<KeyValue> deleted) {
    return deleteRange(range, key -> false, deleted);
  }

  /**
   * Deletes a range as part of the current command and returns the number of deleted keys.
   *
   * @param putLater matches the keys that the current command may put afterwards; their deletion
   *     cannot be deferred
   * @param deleted receives each deleted key-value without its value, in ascending key order
   */
  public int deleteRange(
      KeyRange range, Predicate<ByteString> putLater, Consumer<KeyValue> deleted) {
    ensureKeysWritable();
    if (range.isEmpty()) {
      return 0;
    }
    Deleter deleter = new Deleter(range.key(), 0);
    Deque<KeyRange> parts = new ArrayDeque<>(keys.undeletedParts(range));
    try (KeyValueCursor cursor = keys.cursor(range, false)) {
      while (cursor.next()) {
        ByteString key = UnsafeByteOperations.unsafeWrap(cursor.key);
        KeyValue kv = cursor.version.toKeyOnly(key);
        deleted.accept(kv);
        if (isFull() && kv.getModRevision() <= baseState.revision() && !putLater.test(key)) {
          while (!parts.isEmpty() && KeyComparator.compare(parts.getFirst().key(), key) <= 0) {
            deleter.skipTo(parts.removeFirst().key());
          }
          deleter.defer(key);
          reportChange(key, cursor.version, null);
        } else {
          deleter.delete(key, keys.chain(key, cursor));
        }
      }
    }
    int count = deleter.finish();
    if (!range.isSingle() || !deferred.isEmpty()) {
      keys.addDeletedRange(range);
      emptied = range;
    }
    return count;
  }

  /**
   * Deletes the keys that are attached to {@code lease} and returns their number. The current
   * command must not read or write keys afterwards.
   */
  public int deleteAttachedKeys(long lease) {
    ensureKeysWritable();
    Deleter deleter = new Deleter(ByteString.EMPTY, lease);
    allAttachedKeysMatch(
        lease,
        key -> {
          if (isFull() && !keys.isChanged(key)) {
            deleter.defer(key);
            if (sizeListener != null) {
              // The overlay would keep each key in memory.
              reportChange(key, base.findRow(key, Long.MAX_VALUE), null);
            }
          } else {
            deleter.delete(key, keys.chain(key));
          }
          return true;
        });
    return deleter.finish();
  }

  /**
   * Returns whether all keys attached to {@code lease} match. Tests them in ascending order and
   * stops at the first mismatch.
   */
  public boolean allAttachedKeysMatch(long lease, Predicate<ByteString> predicate) {
    return tables.scan(
        SystemTable.LEASE_KEY,
        LeaseAttachments.prefix(lease),
        (rowKey, empty) -> predicate.test(LeaseAttachments.attachedKey(rowKey)));
  }

  /** Returns how many keys this transaction has attached to the lease or detached from it. */
  public long changedAttachments(long lease) {
    return tables.changedRows(SystemTable.LEASE_KEY, LeaseAttachments.prefix(lease)).count();
  }

  /** Deletes a key as part of the current command, if the key exists. */
  public void delete(ByteString key) {
    ensureKeysWritable();
    if (!keys.isDeferred(key)) {
      recordDeletion(keys.chain(key));
    }
  }

  /** Returns whether the current command has changed any key. */
  public boolean hasChanges() {
    return nextSub > 0;
  }

  /**
   * Ends the current command and returns the current revision, which is incremented if the command
   * changed any key.
   */
  public long finishCommand() {
    ensureOpen();
    commands++;
    if (hasChanges()) {
      keys.setRevision(keys.revision() + 1);
      batches.add(
          RevisionBatchFactory.create(keys.revision(), commandEvents, deferredSpan, loadsPrevKv));
      deferredSpan = null;
      nextSub = 0;
      finishedEvents.addAll(commandEvents);
      commandEvents.clear();
    }
    return keys.revision();
  }

  /**
   * Sets the compact revision, with immediate effect on reads. Physical compaction removes the
   * unreadable versions in the background after the commit.
   */
  public void compact(long revision) {
    ensureOpen();
    if (revision <= keys.compactRevision() || revision > keys.revision()) {
      throw new IllegalArgumentException(
          "cannot compact at revision "
              + revision
              + ": must be greater than "
              + keys.compactRevision()
              + " and at most "
              + keys.revision());
    }
    keys.compact(revision);
  }

  /** Records how many commands the entry has, for {@link MvccStore#batchedCommands}. */
  public void countProposals(int count) {
    proposals = count;
  }

  public @Nullable ByteString tableGet(SystemTable table, ByteString key) {
    return tables.get(table, key);
  }

  public void tablePut(SystemTable table, ByteString key, ByteString value) {
    ensureOpen();
    tables.put(table, key, value);
  }

  public void tableDelete(SystemTable table, ByteString key) {
    ensureOpen();
    tables.delete(table, key);
  }

  /** Visits the rows of a system table in ascending key order. */
  public void tableScan(SystemTable table, BiConsumer<ByteString, ByteString> visitor) {
    tables.scan(
        table,
        ByteString.EMPTY,
        (key, value) -> {
          visitor.accept(key, value);
          return true;
        });
  }

  /**
   * Writes all changes and the applied index in one write batch, makes them visible and ends the
   * transaction.
   *
   * @return the changes of each new revision, in ascending order
   */
  public List<RevisionBatch> commit() {
    ensureOpen();
    if (hasChanges()) {
      throw new IllegalStateException("the current command is not finished");
    }
    TxnBatchWriter writer = store.newBatchWriter();
    writer.writeEvents(finishedEvents);
    List<VersionChain> changed = keys.sortChanged();
    writer.writeLatestVersions(changed);
    writer.writeCounts(store.bucketWriter(), changed);
    tables.writeTo(writer);
    writer.writeCommandCount(store.batchedCommandCounter(), proposals);
    // A deletion without an earlier version is that of a key which its own revision created.
    // A backup may have the two in different transactions.
    if (loadsBackup || deletesOwnKey) {
      writer.writeUnindexedRevision(keys.revision());
    }
    deferred.forEach(writer::writeDeferredDeletion);
    if (emptied != null) {
      store.backend().tombstones().onEmptied(emptied);
    }
    StoreState newState =
        new StoreState(
            term,
            index,
            keys.revision(),
            keys.compactRevision(),
            baseState.writtenBytes() + writer.addedBytes());
    done = true;
    // Deferred deletions read the cache. If the write fails, the whole store has failed.
    keys.updateRecentWrites();
    store.commit(this, newState, writer, commands, !deferred.isEmpty());
    return List.copyOf(batches);
  }

  @Override
  public void close() {
    done = true;
    store.discard(this);
  }

  private void recordDeletion(VersionChain chain) {
    if (chain.newest() != null) {
      recordWrite(chain, VersionedValue.newTombstone(keys.revision() + 1, nextSub));
    }
  }

  private void recordWrite(VersionChain chain, VersionedValue version) {
    ByteString key = chain.key();
    VersionedValue newest = chain.newest();
    long oldLease = newest == null ? 0 : newest.lease();
    if (oldLease != 0 && oldLease != version.lease()) {
      tables.delete(SystemTable.LEASE_KEY, LeaseAttachments.encode(oldLease, key));
    }
    if (version.lease() != 0 && oldLease != version.lease()) {
      tables.put(
          SystemTable.LEASE_KEY, LeaseAttachments.encode(version.lease(), key), ByteString.EMPTY);
    }
    long main = version.modRevision();
    if (loadsPrevKv) {
      keys.cacheValue(chain);
    }
    // In a revision that spans transactions, an earlier one may have changed the key already.
    VersionedValue stored = chain.base();
    boolean changedEarlier =
        main == baseState.revision() && (stored == null || stored.modRevision() == main);
    VersionedValue old = changedEarlier ? base.findRow(key, main - 1) : chain.visibleAt(main - 1);
    if (old != null && !loadsPrevKv) {
      // No watcher needs the key-value that would be built from it.
      old = old.withoutValue();
    }
    boolean supersedes = old != null && !changedEarlier && !chain.isChangedAt(main);
    VersionedValue replaced = newest != null && newest.modRevision() == main ? newest : null;
    WriteEvent event = new WriteEvent(key, version, old, supersedes, replaced);
    supersededBytes += event.supersededBytes();
    emptied = version.tombstone() ? emptied : null;
    deletesOwnKey |= version.tombstone() && old == null;
    commandEvents.add(event);
    nextSub++;
    keys.add(chain, version);
    reportChange(key, newest, version.tombstone() ? null : version);
  }

  private void reportChange(
      ByteString key, @Nullable VersionedValue before, @Nullable VersionedValue after) {
    if (sizeListener != null) {
      sizeListener.onChange(
          key,
          before == null ? SizeListener.ABSENT : before.valueBytes(),
          after == null ? SizeListener.ABSENT : after.valueBytes());
    }
  }

  /**
   * Deletes keys in ascending order. A run of consecutive keys whose deletion is postponed until
   * the commit is recorded as one {@link DeferredDeletion}.
   */
  private final class Deleter {
    private final long lease;
    private final int firstSub = nextSub;

    /**
     * The start key of the next {@link DeferredDeletion}: the last key that was deleted
     * immediately, or else the bound of a range. The transaction already holds that key, so it
     * costs no memory.
     */
    private ByteString from;

    private int deferredKeys;
    private @Nullable ByteString lowestDeferred;
    private ByteString highestDeferred = ByteString.EMPTY;

    Deleter(ByteString from, long lease) {
      this.from = from;
      this.lease = lease;
    }

    void defer(ByteString key) {
      lowestDeferred = lowestDeferred == null ? key : lowestDeferred;
      highestDeferred = key;
      store.onDeletionProgress();
      deferredKeys++;
      nextSub++;
    }

    void delete(ByteString key, VersionChain chain) {
      recordDeferredKeys();
      recordDeletion(chain);
      from = key;
    }

    /** Leaves out keys that are already deleted, whose tombstones would be passed once more. */
    void skipTo(ByteString start) {
      recordDeferredKeys();
      from = KeyComparator.compare(start, from) > 0 ? start : from;
    }

    /** Returns the number of deleted keys. */
    int finish() {
      recordDeferredKeys();
      if (lowestDeferred != null) {
        KeyRange span = KeyRange.enclosing(List.of(lowestDeferred, highestDeferred), key -> key);
        deferredSpan = deferredSpan == null ? span : deferredSpan.span(span);
      }
      return nextSub - firstSub;
    }

    private void recordDeferredKeys() {
      if (deferredKeys > 0) {
        deferred.add(new DeferredDeletion(from, lease, nextSub - deferredKeys, deferredKeys));
        deferredKeys = 0;
      }
    }
  }

  private void ensureKeysWritable() {
    ensureOpen();
    if (!deferred.isEmpty() && !hasChanges()) {
      throw new IllegalStateException("no command may write keys after a deferred deletion");
    }
  }

  private void ensureOpen() {
    if (done) {
      throw new IllegalStateException("the write transaction is closed");
    }
  }
}
