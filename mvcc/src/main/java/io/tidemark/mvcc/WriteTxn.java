package io.tidemark.mvcc;

import com.google.protobuf.ByteString;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.mvcc.model.ResponseTooLargeException;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.mvcc.read.RangeExecutor;
import io.tidemark.mvcc.read.StoreReader;
import io.tidemark.mvcc.schema.StoreState;
import io.tidemark.mvcc.schema.VersionChain;
import io.tidemark.mvcc.schema.VersionedValue;
import io.tidemark.mvcc.txn.KeyOverlay;
import io.tidemark.mvcc.txn.RevisionBatchFactory;
import io.tidemark.mvcc.txn.SystemTableOverlay;
import io.tidemark.mvcc.txn.TxnBatchWriter;
import io.tidemark.mvcc.txn.WriteEvent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One log entry in the making. It carries any number of commands; what a command changed shares one
 * new revision. Reads see everything done in the entry so far.
 *
 * <p>Nothing is visible outside, or kept, before {@link #commit()}. Closing without a commit
 * discards the entry. Thread: apply.
 */
public final class WriteTxn implements AutoCloseable {
  private final MvccStore store;
  private final StoreState baseState;
  private final long term;
  private final long index;
  private final KeyOverlay keys;
  private final SystemTableOverlay tables;
  private final List<WriteEvent> commandEvents = new ArrayList<>();
  private final List<WriteEvent> finishedEvents = new ArrayList<>();
  private final List<RevisionBatch> batches = new ArrayList<>();
  private long replacedBytes;
  private int commands;
  private boolean done;

  WriteTxn(MvccStore store, StoreReader base, long term, long index) {
    this.store = store;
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

  /** Bytes of the values that the entry has replaced so far; they are written again as history. */
  public long replacedBytes() {
    return replacedBytes;
  }

  /** Writes a pair for the running command and returns the one it replaced, null if none. */
  public @Nullable KeyValue put(ByteString key, ByteString value, long lease) {
    ensureOpen();
    VersionChain chain = keys.chain(key);
    VersionedValue old = chain.newest();
    long main = keys.revision() + 1;
    long createRevision = old == null ? main : old.createRevision();
    long version = old == null ? 1 : old.version() + 1;
    recordWrite(
        key,
        chain,
        new VersionedValue(
            main, commandEvents.size(), createRevision, version, lease, value, false));
    return old == null ? null : keys.withValue(key, old).toKeyValue(key);
  }

  /**
   * Deletes what is in {@code range} for the running command and returns how many keys that were.
   *
   * @param deleted shown each pair, ascending; its value may be missing
   */
  public int deleteRange(KeyRange range, Consumer<KeyValue> deleted) {
    ensureOpen();
    List<ByteString> found = keys.loadRange(range);
    long main = keys.revision() + 1;
    for (ByteString key : found) {
      VersionChain chain = keys.chain(key);
      VersionedValue old = Objects.requireNonNull(chain.newest());
      recordWrite(key, chain, VersionedValue.newTombstone(main, commandEvents.size()));
      deleted.accept(old.toKeyValueUnchecked(key));
    }
    return found.size();
  }

  /** Deletes a pair for the running command, if it is there. */
  public void delete(ByteString key) {
    ensureOpen();
    VersionChain chain = keys.chain(key);
    if (chain.newest() != null) {
      recordWrite(
          key, chain, VersionedValue.newTombstone(keys.revision() + 1, commandEvents.size()));
    }
  }

  /** Whether the running command has changed something. */
  public boolean hasChanges() {
    return !commandEvents.isEmpty();
  }

  /** Ends the running command, which takes a revision if it changed something. */
  public long finishCommand() {
    ensureOpen();
    commands++;
    if (!commandEvents.isEmpty()) {
      keys.incrementRevision();
      batches.add(RevisionBatchFactory.create(keys.revision(), commandEvents));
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
    tableScan(table, ByteString.EMPTY, visitor);
  }

  /** Visits the rows whose key begins with {@code prefix}, ascending. */
  public void tableScan(
      SystemTable table, ByteString prefix, BiConsumer<ByteString, ByteString> visitor) {
    tables.scan(table, prefix, Integer.MAX_VALUE, visitor);
  }

  /** As above, but no more than {@code max} of them, so that few have to be read. */
  public void tableScan(
      SystemTable table, ByteString prefix, int max, BiConsumer<ByteString, ByteString> visitor) {
    tables.scan(table, prefix, max, visitor);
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
    writer.writeLatestVersions(keys.changed());
    writer.writeCounts(store.bucketWriter(), keys.changed());
    tables.writeTo(writer);
    StoreState newState =
        new StoreState(
            term,
            index,
            keys.revision(),
            keys.compactRevision(),
            baseState.writtenBytes() + writer.addedBytes());
    done = true;
    store.commit(this, newState, writer, commands);
    store.recentWrites().update(keys.changed());
    return List.copyOf(batches);
  }

  @Override
  public void close() {
    done = true;
    store.discard(this);
  }

  private void recordWrite(ByteString key, VersionChain chain, VersionedValue version) {
    VersionedValue old = chain.visibleAt(version.modRevision() - 1);
    boolean supersedes = old != null && !chain.isChangedAt(version.modRevision());
    replacedBytes += supersedes && old != null ? old.valueBytes() : 0;
    commandEvents.add(new WriteEvent(key, version, old, supersedes));
    keys.add(key, chain, version);
  }

  private void ensureOpen() {
    if (done) {
      throw new IllegalStateException("the entry is over");
    }
  }
}
