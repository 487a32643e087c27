package io.tidemark.mvcc;

import static io.tidemark.mvcc.StoreTestUtils.history;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.common.log.LogPosition;
import io.tidemark.mvcc.history.BackupCursor;
import io.tidemark.mvcc.history.HistoryCursor;
import io.tidemark.mvcc.model.CompactedException;
import io.tidemark.mvcc.model.FutureRevisionException;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.mvcc.model.StoredRecord;
import io.tidemark.mvcc.read.EarlierWrites;
import io.tidemark.mvcc.read.RangeScan;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.CountIndexConfig;
import io.tidemark.mvcc.schema.KeyCodec;
import io.tidemark.mvcc.schema.VersionedValue;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Applies each step to both a store and the reference model, and compares the results. */
public final class ModelRunner implements AutoCloseable {
  private static final ModelStep.Entry NO_COMMANDS = new ModelStep.Entry(List.of());

  // Small enough that splits and merges occur within a few revisions.
  static final CountIndexConfig INDEX_CONFIG = new CountIndexConfig(3, 3);

  private final Path directory;
  private final MvccLimits limits;
  private final List<ModelStep.Entry> log = new ArrayList<>();
  private ReferenceMvccStore reference = new ReferenceMvccStore();
  private MvccStore store;
  private int flushed;
  private int checkpoints;
  private int loads;

  ModelRunner(Path directory, MvccLimits limits) {
    this.directory = directory;
    this.limits = limits;
    this.store = open(directory.resolve("db"));
  }

  private MvccStore open(Path at) {
    return MvccStore.open(at, limits, "model", INDEX_CONFIG);
  }

  MvccStore store() {
    return store;
  }

  ReferenceMvccStore reference() {
    return reference;
  }

  void run(ModelStep step) {
    switch (step) {
      case ModelStep.Entry entry -> entry(entry);
      case ModelStep.Action.ADVANCE -> advance();
      case ModelStep.Action.FLUSH -> flush();
      case ModelStep.Action.REOPEN -> reopen();
      case ModelStep.Action.CRASH -> crash();
      case ModelStep.Action.AWAIT_COMPACTION -> awaitCompaction();
      case ModelStep.Action.CHECKPOINT -> checkpoint();
    }
  }

  void entry(ModelStep.Entry step) {
    log.add(step);
    apply(store, reference, step, log.size());
  }

  void advance() {
    log.add(NO_COMMANDS);
    store.advance(1, log.size());
  }

  void flush() {
    store.flush();
    flushed = log.size();
  }

  void reopen() {
    store.close();
    assertTrue(store.released().isDone());
    flushed = log.size();
    store = open(directory.resolve("db"));
    assertEquals(log.size(), appliedEntries(store));
  }

  void crash() {
    store.closeWithoutFlush();
    store = open(directory.resolve("db"));
    int kept = appliedEntries(store);
    assertTrue(kept >= flushed, "lost flushed entries");
    ReferenceMvccStore prefix = new ReferenceMvccStore();
    for (int i = 0; i < kept; i++) {
      applyToReference(prefix, log.get(i));
    }
    check(store, prefix);
    for (int i = kept; i < log.size(); i++) {
      apply(store, prefix, log.get(i), i + 1);
    }
    reference = prefix;
  }

  void awaitCompaction() {
    awaitCompaction(store);
  }

  private static void awaitCompaction(MvccStore store) {
    try {
      store.physicalCompaction(store.compactRevision()).get(60, TimeUnit.SECONDS);
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  /**
   * Asserts that, after garbage collection, the store has exactly the rows that a readable revision
   * needs, and that its logical size is theirs.
   */
  static void checkNoRowLeaks(MvccStore store) {
    assertEquals(StoreInspector.accountedBytes(store), store.logicalBytes() - 16 * 1024);

    HexFormat hex = HexFormat.of();
    List<VersionedValue> versions = new ArrayList<>();
    Set<String> expectedCopies = new TreeSet<>();
    StoreInspector.forEachRow(
        store,
        ColumnFamily.KEYS,
        (key, row) -> {
          VersionedValue version = VersionedValue.decodeLatestRow(row);
          versions.add(version);
          if (version.isCopied()) {
            expectedCopies.add(hex.formatHex(key));
          }
        });
    StoreInspector.forEachRow(
        store,
        ColumnFamily.HISTORY,
        (key, row) -> {
          assertTrue(VersionedValue.supersededAt(row) > store.compactRevision());
          versions.add(VersionedValue.decodeHistoryRow(row));
        });
    Set<String> copies = new TreeSet<>();
    StoreInspector.forEachRow(
        store, ColumnFamily.VALUES, (key, row) -> copies.add(hex.formatHex(key)));
    assertEquals(expectedCopies, copies);

    Set<String> expectedEvents = new TreeSet<>();
    versions.forEach(version -> expectedEvents.add(hex.formatHex(version.revisionKey())));
    Set<String> events = new TreeSet<>();
    StoreInspector.forEachRow(
        store,
        ColumnFamily.EVENTS,
        (key, row) -> {
          events.add(hex.formatHex(key));
          if (KeyCodec.mainRevision(key) >= store.compactRevision()) {
            expectedEvents.add(hex.formatHex(key));
          }
        });
    assertEquals(expectedEvents, events);
  }

  void checkpoint() {
    Path copy = directory.resolve("copy" + checkpoints++);
    LogPosition position = store.checkpoint(copy);
    flushed = log.size();
    assertEquals(store.applied(), position);
    assertEquals(position, MvccStore.positionOf(copy));
    try (MvccStore opened = open(copy)) {
      check(opened, reference);
    }
  }

  void check() {
    check(store, reference);
  }

  void checkCounts(List<KeyRange> ranges) {
    checkCounts(store, reference, ranges);
  }

  /** Asserts that a store bulk-loaded from this store's backup records is equal to it. */
  void checkBulkLoad() {
    Path copy = directory.resolve("loaded" + loads++);
    LogPosition position = new LogPosition(7, 9);
    // Alternate between transactions of one record, of a few, and of the whole store.
    long txnBytes = new long[] {1, 400, 1 << 20}[(int) (store.revision() % 3)];
    try (ReadView view = store.view();
        BackupCursor records = view.backupCursor(() -> {});
        BulkLoader loader =
            new BulkLoader(copy, limits, view.compactRevision(), INDEX_CONFIG, txnBytes)) {
      view.close();
      for (StoredRecord next = records.next(); next != null; next = records.next()) {
        loader.add(next);
      }
      loader.finish(view.revision(), position);
    }
    try (MvccStore loaded = open(copy)) {
      assertEquals(position, loaded.applied());
      assertEquals(
          StoreInspector.hexRows(store, ColumnFamily.SYSTEM),
          StoreInspector.hexRows(loaded, ColumnFamily.SYSTEM));
      check(loaded, reference);
      checkNoRowLeaks(loaded);
      try (ReadView original = store.view();
          ReadView restored = loaded.view()) {
        assertEquals(original.hash(0).hash(), restored.hash(0).hash());
      }
    }
  }

  static void check(MvccStore store, ReferenceMvccStore reference) {
    assertEquals(reference.revision(), store.revision());
    assertEquals(reference.compactRevision(), store.compactRevision());
    try (ReadView view = store.view()) {
      assertEquals(reference.revision(), view.revision());
      assertEquals(reference.compactRevision(), view.compactRevision());
      long oldest = Math.max(1, reference.compactRevision());
      for (long at = oldest; at <= reference.revision(); at++) {
        List<KeyValue> expected = reference.visible(KeyRange.ALL, at);
        List<KeyValue> actual = new ArrayList<>();
        view.forEach(KeyRange.ALL, at, true, actual::add);
        assertEquals(expected, actual, "at revision " + at);
        for (KeyValue kv : expected) {
          assertEquals(kv, view.get(kv.getKey(), at));
        }
        assertEquals(reference.history(at, true), replay(view, at, true));
      }
      assertEquals(reference.history(oldest, false), replay(view, oldest, false));
      long future = reference.revision() + 1;
      assertEquals(List.of(), replay(view, future, true));
      assertThrows(FutureRevisionException.class, () -> view.count(KeyRange.ALL, future));
      if (oldest > 1) {
        assertThrows(CompactedException.class, () -> view.count(KeyRange.ALL, oldest - 1));
        assertThrows(CompactedException.class, () -> history(view, oldest - 1, false));
      }
    }
  }

  /** Checks the counts of the given ranges at every readable revision. */
  static void checkCounts(MvccStore store, ReferenceMvccStore reference, List<KeyRange> ranges) {
    CountIndexChecker.check(store);
    try (ReadView view = store.view()) {
      for (long at = Math.max(1, reference.compactRevision()); at <= reference.revision(); at++) {
        List<KeyValue> all = reference.visible(KeyRange.ALL, at);
        assertEquals(all.size(), view.count(KeyRange.ALL, at));
        for (KeyRange range : ranges) {
          long expected = all.stream().filter(kv -> range.contains(kv.getKey())).count();
          long revision = at;
          assertEquals(expected, view.count(range, at), () -> range + " at " + revision);
        }
      }
    }
  }

  static void checkQuery(ReadView view, ReferenceMvccStore reference, RangeQuery query) {
    ReferenceMvccStore.Result expected = reference.range(query);
    if (expected == null) {
      assertThrows(RevisionException.class, () -> view.range(query));
      return;
    }
    compare(expected, view.range(query), query);
    checkScan(view, query, EarlierWrites.NONE, expected);
  }

  /**
   * Reads a scan in chunks of random sizes, each from another view. A chunk starts within the one
   * before it, at its end, or after it.
   */
  private static void checkScan(
      ReadView view,
      RangeQuery query,
      EarlierWrites earlierWrites,
      ReferenceMvccStore.Result expected) {
    ByteString kvs = RangeResponse.newBuilder().addAllKvs(expected.kvs()).build().toByteString();
    Random random = new Random(31 * (view.revision() + query.limit()) + kvs.size());
    RangeScan scan;
    try (ReadView first = view.duplicate()) {
      if (random.nextInt(3) == 0) {
        first.measureOnly();
      } else if (query.isInKeyOrder() && random.nextBoolean()) {
        first.limitResponseBytes(random.nextInt(kvs.size() + 1));
      }
      scan = first.scan(query, earlierWrites, RangeResponse.KVS_FIELD_NUMBER);
    }
    Supplier<String> message = query::toString;
    assertEquals(kvs.size(), scan.bytes(), message);
    assertEquals(expected.count(), scan.count(), message);
    assertEquals(expected.more(), scan.more(), message);

    ByteString chunk = scan.takeFirst();
    assertTrue(kvs.startsWith(chunk), message);
    int stride = 2 + kvs.size() / 4;
    for (int offset = 0; ; ) {
      offset +=
          switch (random.nextInt(4)) {
            case 0 -> random.nextInt(chunk.size() + 1);
            case 1 -> chunk.size() + random.nextInt(stride / 2);
            default -> chunk.size();
          };
      if (offset >= kvs.size()) {
        return;
      }
      if (random.nextInt(3) == 0) {
        scan.dropSortedKeys();
        assertEquals(0, scan.sortBytes());
      }
      long maxKeys = random.nextInt(3) == 0 ? 1 + random.nextInt(3) : Long.MAX_VALUE;
      int targetBytes = 1 + random.nextInt(stride);
      try (ReadView later = view.duplicate()) {
        chunk = later.read(scan, offset, maxKeys, targetBytes);
      }
      assertTrue(!chunk.isEmpty() && kvs.substring(offset).startsWith(chunk), message);
      assertTrue(chunk.size() < targetBytes + scan.largestBytes(), message);
    }
  }

  public static List<RevisionBatch> replay(ReadView view, long from, boolean withPrevious) {
    List<RevisionBatch> out = new ArrayList<>();
    try (HistoryCursor cursor = history(view, from, withPrevious)) {
      assertEquals(from, cursor.position());
      while (cursor.next()) {
        out.add(cursor.batch());
        assertEquals(cursor.batch().revision() + 1, cursor.position());
      }
      assertEquals(Math.max(from, view.revision() + 1), cursor.position());
    }
    return out;
  }

  static void apply(
      MvccStore store, ReferenceMvccStore reference, ModelStep.Entry entry, long index) {
    boolean prevKvWatched = index % 3 != 0;
    store.setPrevKvWatched(() -> prevKvWatched);
    try (CompactionHold hold = store.holdCompaction();
        WriteTxn txn = store.begin(1, index)) {
      List<Consumer<ReadView>> laterReads = new ArrayList<>();
      long before = reference.revision();
      for (ModelStep.Command command : entry.commands()) {
        AtomicReference<EarlierWrites> writes = new AtomicReference<>(new EarlierWrites());
        for (ModelStep.Op op : command.ops()) {
          new OpComparer(txn, reference, writes, laterReads).apply(op);
          assertEquals(reference.hasChanges(), txn.hasChanges());
        }
        assertEquals(reference.finishCommand(), txn.finishCommand());
        long at = compactTarget(reference, command);
        if (at > 0) {
          reference.compact(at);
          txn.compact(at);
        }
        assertEquals(reference.compactRevision(), txn.compactRevision());
      }
      List<RevisionBatch> expected = reference.committedBatches(before);
      List<RevisionBatch> committed = txn.commit();
      if (prevKvWatched) {
        assertEquals(expected, committed);
      } else {
        assertEquals(expected.size(), committed.size());
        for (int i = 0; i < expected.size(); i++) {
          assertSameUnlessPrevKvIsLacking(expected.get(i), committed.get(i));
        }
      }
      try (ReadView view = store.view(hold)) {
        laterReads.forEach(read -> read.accept(view));
      }
    }
  }

  private static void assertSameUnlessPrevKvIsLacking(
      RevisionBatch expected, RevisionBatch actual) {
    if (actual.lacksPrevKv()) {
      assertEquals(expected.revision(), actual.revision());
      assertEquals(expected.withoutPrevKv().changes(), actual.withoutPrevKv().changes());
    } else {
      assertEquals(expected, actual);
    }
  }

  private static void applyToReference(ReferenceMvccStore reference, ModelStep.Entry entry) {
    for (ModelStep.Command command : entry.commands()) {
      for (ModelStep.Op op : command.ops()) {
        switch (op) {
          case ModelStep.Put(ByteString key, ByteString value, long lease) ->
              reference.put(key, value, lease);
          case ModelStep.Delete(KeyRange range) -> reference.deleteRange(range);
          case ModelStep.Read _ -> {}
        }
      }
      reference.finishCommand();
      long at = compactTarget(reference, command);
      if (at > 0) {
        reference.compact(at);
      }
    }
  }

  private static long compactTarget(ReferenceMvccStore reference, ModelStep.Command command) {
    long at = reference.revision() - command.compactBack();
    boolean allowed =
        command.compactBack() != ModelStep.Command.NONE
            && at > reference.compactRevision()
            && at > 0;
    return allowed ? at : 0;
  }

  private static void compare(
      ReferenceMvccStore.Result expected, RangeResult result, RangeQuery query) {
    assertEquals(expected.kvs(), ReferenceMvccStore.decodeKvs(result), () -> "kvs of " + query);
    assertEquals(expected.count(), result.count(), () -> "count of " + query);
    assertEquals(expected.more(), result.more(), () -> "more of " + query);
  }

  private int appliedEntries(MvccStore opened) {
    return (int) Math.max(0, opened.applied().index());
  }

  @Override
  public void close() {
    store.close();
  }

  /**
   * Applies the operations of one command.
   *
   * @param writes receives its writes
   * @param laterReads receives the reads that need a view of the committed transaction
   */
  private record OpComparer(
      WriteTxn txn,
      ReferenceMvccStore reference,
      AtomicReference<EarlierWrites> writes,
      List<Consumer<ReadView>> laterReads) {
    void apply(ModelStep.Op op) {
      switch (op) {
        case ModelStep.Put put -> put(put);
        case ModelStep.Delete delete -> delete(delete);
        case ModelStep.Read read -> read(read);
      }
    }

    private void put(ModelStep.Put op) {
      writes.updateAndGet(earlier -> earlier.thenPut(op.key(), reference.nextSub()));
      KeyValue expected = reference.put(op.key(), op.value(), op.lease());
      assertEquals(expected == null ? 0 : expected.getValue().size(), txn.valueBytes(op.key()));
      if (op.value().size() % 2 == 0) { // Otherwise the put finds a value that is not cached.
        assertEquals(expected, txn.get(op.key(), true));
      }
      assertEquals(
          expected == null ? null : expected.toBuilder().clearValue().build(),
          txn.put(op.key(), op.value(), op.lease()));
      KeyValue now = txn.get(op.key(), true);
      assertNotNull(now);
      assertEquals(op.value(), now.getValue());
    }

    private void delete(ModelStep.Delete op) {
      writes.updateAndGet(earlier -> earlier.thenDelete(op.range()));
      List<KeyValue> existing = new ArrayList<>();
      txn.forEach(op.range(), true, existing::add);
      List<ByteString> deleted = new ArrayList<>();
      int count = txn.deleteRange(op.range(), kv -> deleted.add(kv.getKey()));
      assertEquals(reference.deleteRange(op.range()), existing);
      assertEquals(existing.stream().map(KeyValue::getKey).toList(), deleted);
      assertEquals(existing.size(), count);
    }

    private void read(ModelStep.Read op) {
      RangeQuery query = op.query();
      ReferenceMvccStore.Result expected = reference.range(query);
      boolean latest = query.revision() <= 0;
      if (latest && query.range().isSingle()) {
        compare(requireNonNull(expected), txn.range(query), query);
      } else {
        assertThrows(IllegalArgumentException.class, () -> txn.range(query));
      }
      if (expected != null) {
        RangeQuery pinned = latest ? query.at(query.range(), txn.revision()) : query;
        EarlierWrites earlier = latest ? requireNonNull(writes.get()) : EarlierWrites.NONE;
        laterReads.add(view -> checkScan(view, pinned, earlier, expected));
      }
    }
  }
}
