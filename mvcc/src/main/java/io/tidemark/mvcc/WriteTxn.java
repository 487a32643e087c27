package io.tidemark.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.LeaseAttachments;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.mvcc.model.ResponseTooLargeException;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.mvcc.read.KeyValueCursor;
import io.tidemark.mvcc.read.RangeExecutor;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.schema.StoreState;
import io.tidemark.mvcc.schema.VersionChain;
import io.tidemark.mvcc.schema.VersionedValue;
import io.tidemark.mvcc.txn.DeferredDeletion;
import io.tidemark.mvcc.txn.KeyOverlay;
import io.tidemark.mvcc.txn.RevisionBatchFactory;
import io.tidemark.mvcc.txn.SystemTableOverlay;
import io.tidemark.mvcc.txn.TxnBatchWriter;
import io.tidemark.mvcc.txn.WriteEvent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One log entry in the making. It carries any number of commands; what a command changed shares one
 * new revision. Reads see everything done in the entry so far.
 *
 * <p>The memory of an entry does not grow with the number of keys that it deletes. Once the entry
 * {@linkplain #isFull() is full}, further deletions are recorded as {@link DeferredDeletion}s, and
 * the running command must be its last.
 *
 * <p>Nothing is visible outside, or kept, before {@link #commit()}. Closing without a commit
 * discards the entry. Thread: apply.
 */
public final class WriteTxn implements AutoCloseable {
  /**
   * See {@link #isFull()}. It decides which commands an entry applies, so it is not configurable.
   */
  static final long MAX_SUPERSEDED_BYTES = 16L << 20;

  private final MvccStore store;
  private final long maxSupersededBytes;
  private final StoreState baseState;
  private final long term;
  private final long index;
  private final KeyOverlay keys;
  private final SystemTableOverlay tables;
  private final List<WriteEvent> commandEvents = new ArrayList<>();
  private final List<WriteEvent> finishedEvents = new ArrayList<>();
  private final List<RevisionBatch> batches = new ArrayList<>();
  private final List<DeferredDeletion> deferred = new ArrayList<>();

  /** Encloses the keys of {@link #deferred}; null if the running command has deferred nothing. */
  private @Nullable KeyRange deferredSpan;

  private long supersededBytes;
  private int nextSub;
  private int commands;
  private boolean done;

  WriteTxn(MvccStore store, StoreReader base, long term, long index, long maxSupersededBytes) {
    this.store = store;
    this.maxSupersededBytes = maxSupersededBytes;
    this.baseState = base.state();
    this.term = term;
    this.index = index;
    this.keys = new KeyOverlay(base, store.recentWrites());
    this.tables = new SystemTableOverlay(base);
  }

  /** Reads the newest versions of {@code keysToLoad} with one call, for what comes next. */
  public void prefetch(Collection<ByteString> keysToLoad) {
    keys.prefetch(keysToLoad);
  }

  /** The newest revision, the finished commands of this entry included. */
  public long revision() {
    return keys.revision();
  }

  /** The oldest readable revision, this entry's compactions included; -1 if never compacted. */
  public long compactRevision() {
    return keys.compactRevision();
  }

  /** The pair as it is now, the running command's own writes included; null if there is none. */
  public @Nullable KeyValue get(ByteString key) {
    VersionedValue newest = keys.find(key, KeyOverlay.LATEST);
    return newest == null ? null : newest.toKeyValue(key);
  }

  /**
   * Answers a range query. A revision that is not positive sees the running command's own writes; a
   * positive one must be finished and not compacted.
   *
   * @throws RevisionException if it is neither
   * @throws ResponseTooLargeException if the answer takes more than {@code maxBytes}
   */
  public RangeResult range(RangeQuery query, long maxBytes) {
    return RangeExecutor.execute(keys, query, maxBytes);
  }

  /** Visits pairs in ascending key order until the visitor says false; revisions as above. */
  public void forEach(KeyRange range, long revision, Predicate<KeyValue> visitor) {
    keys.forEach(range, revision, visitor);
  }

  /**
   * Whether the versions that the entry has replaced or deleted take 16 MiB or more. No further
   * command may be started then. The result depends only on the store's content and the commands.
   */
  public boolean isFull() {
    return supersededBytes >= maxSupersededBytes;
  }

  /** Writes a pair for the running command and returns the one it replaced, null if none. */
  public @Nullable KeyValue put(ByteString key, ByteString value, long lease) {
    ensureKeysWritable();
    VersionChain chain = keys.chain(key);
    VersionedValue old = chain.newest();
    if (old != null && keys.isDeferred(key)) {
      throw new IllegalStateException("the put was not announced to the preceding deleteRange");
    }
    long main = keys.revision() + 1;
    long createRevision = old == null ? main : old.createRevision();
    long version = old == null ? 1 : old.version() + 1;
    recordWrite(
        key,
        chain,
        new VersionedValue(main, nextSub, createRevision, version, lease, value, false));
    return old == null ? null : keys.withValue(key, old).toKeyValue(key);
  }

  /** Deletes a range from which the running command puts no key afterwards. */
  public int deleteRange(KeyRange range, Consumer<KeyValue> deleted) {
    return deleteRange(range, key -> false, deleted);
  }

  /**
   * Deletes the keys of {@code range} for the running command and returns their number.
   *
   * @param putLater true for the keys that the running command may put afterwards, whose deletion
   *     cannot be deferred
   * @param deleted receives each deleted pair in ascending order
   */
  public int deleteRange(
      KeyRange range, Predicate<ByteString> putLater, Consumer<KeyValue> deleted) {
    ensureKeysWritable();
    if (range.isEmpty()) {
      return 0;
    }
    Deleter deleter = new Deleter(range.key(), 0);
    try (KeyValueCursor cursor = keys.cursor(range, KeyOverlay.LATEST)) {
      while (cursor.next()) {
        ByteString key = UnsafeByteOperations.unsafeWrap(cursor.key);
        KeyValue kv = cursor.toVersion().toKeyValue(key);
        deleted.accept(kv);
        if (isFull() && kv.getModRevision() <= baseState.revision() && !putLater.test(key)) {
          deleter.defer(key);
        } else {
          deleter.delete(key, keys.chain(key, cursor));
        }
      }
    }
    int count = deleter.finish();
    if (!deferred.isEmpty()) {
      keys.addDeferredRange(range);
    }
    return count;
  }

  /**
   * Deletes the keys that are attached to {@code lease} and returns their number. The running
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
          } else {
            deleter.delete(key, keys.chain(key));
          }
          return true;
        });
    return deleter.finish();
  }

  /** Tests the keys that are attached to {@code lease} in ascending order, until one fails. */
  public boolean allAttachedKeysMatch(long lease, Predicate<ByteString> predicate) {
    return tables.scan(
        SystemTable.LEASE_KEY,
        LeaseAttachments.prefix(lease),
        (rowKey, empty) -> predicate.test(LeaseAttachments.attachedKey(rowKey)));
  }

  /** Deletes a pair for the running command, if it is there. */
  public void delete(ByteString key) {
    ensureKeysWritable();
    if (!keys.isDeferred(key)) {
      recordDeletion(key, keys.chain(key));
    }
  }

  /** Whether the running command has changed something. */
  public boolean hasChanges() {
    return nextSub > 0;
  }

  /** Ends the running command, which takes a revision if it changed something. */
  public long finishCommand() {
    ensureOpen();
    commands++;
    if (hasChanges()) {
      keys.incrementRevision();
      batches.add(RevisionBatchFactory.create(keys.revision(), commandEvents, deferredSpan));
      deferredSpan = null;
      nextSub = 0;
      finishedEvents.addAll(commandEvents);
      commandEvents.clear();
    }
    return keys.revision();
  }

  /**
   * Makes {@code revision} the oldest readable one, at once. What nobody can read any more is
   * removed in the background after the commit.
   */
  public void compact(long revision) {
    ensureOpen();
    if (revision <= keys.compactRevision() || revision > keys.revision()) {
      throw new IllegalArgumentException(
          "can't compact at "
              + revision
              + " between "
              + keys.compactRevision()
              + " and "
              + keys.revision());
    }
    keys.compact(revision);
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

  /** Visits a table's rows in ascending key order. */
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
   * Writes the entry with its position in one batch, makes it readable and returns what happened,
   * ascending. The entry is over then.
   */
  public List<RevisionBatch> commit() {
    ensureOpen();
    if (hasChanges()) {
      throw new IllegalStateException("the running command isn't finished");
    }
    TxnBatchWriter writer = store.newBatchWriter();
    writer.writeEvents(finishedEvents);
    writer.writeLatestVersions(keys.changed().entrySet());
    writer.writeCounts(store.bucketWriter(), keys.changed().entrySet());
    tables.writeTo(writer);
    deferred.forEach(writer::writeDeferredDeletion);
    StoreState newState =
        new StoreState(
            term,
            index,
            keys.revision(),
            keys.compactRevision(),
            baseState.writtenBytes() + writer.addedBytes());
    done = true;
    store.commit(this, newState, writer, commands, !deferred.isEmpty());
    store.recentWrites().update(keys.changed());
    return List.copyOf(batches);
  }

  @Override
  public void close() {
    done = true;
    store.discard(this);
  }

  private void recordDeletion(ByteString key, VersionChain chain) {
    if (chain.newest() != null) {
      recordWrite(key, chain, VersionedValue.newTombstone(keys.revision() + 1, nextSub));
    }
  }

  private void recordWrite(ByteString key, VersionChain chain, VersionedValue version) {

    VersionedValue newest = chain.newest();
    long oldLease = newest == null ? 0 : newest.lease();
    if (oldLease != 0 && oldLease != version.lease()) {
      tables.delete(SystemTable.LEASE_KEY, LeaseAttachments.encode(oldLease, key));
    }
    if (version.lease() != 0 && oldLease != version.lease()) {
      tables.put(
          SystemTable.LEASE_KEY, LeaseAttachments.encode(version.lease(), key), ByteString.EMPTY);
    }
    VersionedValue old = chain.visibleAt(version.modRevision() - 1);
    boolean supersedes = old != null && !chain.isChangedAt(version.modRevision());
    WriteEvent event = new WriteEvent(key, version, old, supersedes);
    supersededBytes += event.supersededBytes();
    commandEvents.add(event);
    nextSub++;
    keys.add(key, chain, version);
  }

  /** Deletes keys in ascending order, and collects consecutive deferred ones into one record. */
  private final class Deleter {
    private final long lease;
    private final int firstSub = nextSub;

    /** The last key that was not deferred, which the entry holds anyway. */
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
      deferredKeys++;
      nextSub++;
    }

    void delete(ByteString key, VersionChain chain) {
      recordDeferredKeys();
      recordDeletion(key, chain);
      from = key;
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
      throw new IllegalStateException("the entry is over");
    }
  }
}
