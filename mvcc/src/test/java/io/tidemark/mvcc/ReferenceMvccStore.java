package io.tidemark.mvcc;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.Change;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.RangeQuery;
import io.tidemark.mvcc.model.RangeResult;
import io.tidemark.mvcc.model.RevisionBatch;
import io.tidemark.mvcc.model.RevisionBounds;
import io.tidemark.mvcc.model.SortOrder;
import io.tidemark.mvcc.model.SortTarget;
import io.tidemark.mvcc.txn.RevisionBatchFactory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The reference model of the MVCC store, which keeps every version in a sorted map. */
final class ReferenceMvccStore {
  static final Comparator<ByteString> ORDER = ByteString.unsignedLexicographicalComparator();

  /** A put or delete. For a delete, {@code kv} holds only the key and the revision. */
  record Mutation(boolean deletion, KeyValue kv) {}

  record Result(List<KeyValue> kvs, long count, boolean more) {}

  private final NavigableMap<ByteString, List<Mutation>> versions = new TreeMap<>(ORDER);
  private final List<List<Mutation>> history = new ArrayList<>();
  private List<Mutation> commandMutations = new ArrayList<>();
  private long revision = 1;
  private long compactRevision = -1;

  long revision() {
    return revision;
  }

  long compactRevision() {
    return compactRevision;
  }

  /** Returns the sub-revision of the current command's next change. */
  int nextSub() {
    return commandMutations.size();
  }

  boolean hasChanges() {
    return !commandMutations.isEmpty();
  }

  @Nullable KeyValue put(ByteString key, ByteString value, long lease) {
    KeyValue old = get(key, Long.MAX_VALUE);
    long main = revision + 1;
    KeyValue kv =
        KeyValue.newBuilder()
            .setKey(key)
            .setValue(value)
            .setLease(lease)
            .setModRevision(main)
            .setCreateRevision(old == null ? main : old.getCreateRevision())
            .setVersion(old == null ? 1 : old.getVersion() + 1)
            .build();
    add(new Mutation(false, kv));
    return old;
  }

  List<KeyValue> deleteRange(KeyRange range) {
    List<KeyValue> found = visible(range, Long.MAX_VALUE);
    for (KeyValue old : found) {
      add(
          new Mutation(
              true,
              KeyValue.newBuilder().setKey(old.getKey()).setModRevision(revision + 1).build()));
    }
    return found;
  }

  long finishCommand() {
    if (!commandMutations.isEmpty()) {
      revision++;
      history.add(commandMutations);
      commandMutations = new ArrayList<>();
    }
    return revision;
  }

  void compact(long at) {
    compactRevision = at;
  }

  @Nullable KeyValue get(ByteString key, long at) {
    List<Mutation> all = versions.getOrDefault(key, List.of());
    for (int i = all.size() - 1; i >= 0; i--) {
      if (all.get(i).kv().getModRevision() <= at) {
        return all.get(i).deletion() ? null : all.get(i).kv();
      }
    }
    return null;
  }

  List<KeyValue> visible(KeyRange range, long at) {
    List<KeyValue> out = new ArrayList<>();
    for (ByteString key : versions.keySet()) {
      KeyValue kv = range.contains(key) ? get(key, at) : null;
      if (kv != null) {
        out.add(kv);
      }
    }
    return out;
  }

  /** Executes a query, or returns null if its revision is compacted or in the future. */
  @Nullable Result range(RangeQuery query) {
    long at = query.revision();
    if (at > revision || (at > 0 && at < compactRevision)) {
      return null;
    }
    List<KeyValue> all = visible(query.range(), at <= 0 ? Long.MAX_VALUE : at);
    long count = all.size();
    if (query.countOnly()) {
      return new Result(List.of(), count, false);
    }
    List<KeyValue> rows = new ArrayList<>(all);
    boolean filters = !query.bounds().isUnset();
    long limit = query.limit();
    if (limit > 0 && query.order() == SortOrder.NONE && !filters && rows.size() > limit + 1) {
      rows = new ArrayList<>(rows.subList(0, (int) limit + 1));
    }
    rows.removeIf(row -> !matches(query.bounds(), row));
    if (query.order() != SortOrder.NONE || query.target() != SortTarget.KEY) {
      Comparator<KeyValue> by = comparatorFor(query.target());
      rows.sort(query.order() == SortOrder.DESCEND ? by.reversed() : by);
    }
    boolean more = limit > 0 && rows.size() > limit;
    if (more) {
      rows = rows.subList(0, (int) limit);
    }
    if (query.keysOnly()) {
      rows = rows.stream().map(r -> r.toBuilder().clearValue().build()).toList();
    }
    return new Result(List.copyOf(rows), count, more);
  }

  /** Returns the batches expected from a history replay that starts at {@code from}. */
  List<RevisionBatch> history(long from, boolean withPrevKv) {
    List<RevisionBatch> out = new ArrayList<>();
    for (int i = 0; i < history.size(); i++) {
      long main = i + 2L;
      if (main >= from && main >= compactRevision) {
        boolean previous = withPrevKv && main > compactRevision;
        out.add(RevisionBatchFactory.create(main, changes(main, history.get(i), previous), 0));
      }
    }
    return out;
  }

  /** Returns the batches expected from a commit, for the revisions above {@code after}. */
  List<RevisionBatch> committedBatches(long after) {
    List<RevisionBatch> out = new ArrayList<>();
    for (long main = after + 1; main <= revision; main++) {
      out.add(
          RevisionBatchFactory.create(main, changes(main, history.get((int) main - 2), true), 0));
    }
    return out;
  }

  static List<KeyValue> decodeKvs(RangeResult result) {
    try {
      List<KeyValue> kvs = RangeResponse.parseFrom(result.kvs()).getKvsList();
      if (kvs.size() != result.size()) {
        throw new AssertionError(kvs.size() + " kvs, but the reported size is " + result.size());
      }
      return kvs;
    } catch (com.google.protobuf.InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  private List<Change> changes(long main, List<Mutation> mutations, boolean withPrevKv) {
    List<Change> out = new ArrayList<>();
    for (Mutation mutation : mutations) {
      KeyValue kv = mutation.kv();
      boolean creation = !mutation.deletion() && kv.getCreateRevision() == main;
      KeyValue previous = withPrevKv && !creation ? get(kv.getKey(), main - 1) : null;
      out.add(new Change(mutation.deletion(), kv, previous));
    }
    return out;
  }

  private void add(Mutation mutation) {
    commandMutations.add(mutation);
    versions.computeIfAbsent(mutation.kv().getKey(), key -> new ArrayList<>()).add(mutation);
  }

  private static boolean matches(RevisionBounds bounds, KeyValue row) {
    return isWithin(row.getModRevision(), bounds.minModRevision(), bounds.maxModRevision())
        && isWithin(
            row.getCreateRevision(), bounds.minCreateRevision(), bounds.maxCreateRevision());
  }

  private static boolean isWithin(long value, long min, long max) {
    return (min == 0 || value >= min) && (max == 0 || value <= max);
  }

  // The sort is stable and its input is in key order, so ties stay in key order.
  private static Comparator<KeyValue> comparatorFor(SortTarget target) {
    return switch (target) {
      case KEY -> Comparator.comparing(KeyValue::getKey, ORDER);
      case VERSION -> Comparator.comparingLong(KeyValue::getVersion);
      case CREATE -> Comparator.comparingLong(KeyValue::getCreateRevision);
      case MOD -> Comparator.comparingLong(KeyValue::getModRevision);
      case VALUE -> Comparator.comparing(KeyValue::getValue, ORDER);
    };
  }
}
