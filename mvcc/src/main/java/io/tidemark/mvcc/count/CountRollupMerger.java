package io.tidemark.mvcc.count;

import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.rocksdb.RowIterator;
import io.tidemark.mvcc.schema.ColumnFamily;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.ObjIntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Computes one rollup, the net key creations (+1) and deletions (-1) of a revision interval, by
 * summing per key the rollups one level below. Confined to the rollup builder's thread.
 *
 * <p>Level 0 rollups (single revisions) are many and small, so they are summed in memory, in passes
 * of at most 8 MiB of keys. Higher levels are few and may be large, so they use a k-way merge.
 */
final class CountRollupMerger {
  private static final int MAX_COLLECTED_BYTES = 8 << 20;
  private static final int ENTRY_OVERHEAD_BYTES = 64;

  private final RocksDbBackend backend;
  private final int level;
  private final long first;
  private final BooleanSupplier stopped;
  private boolean foundRows;

  CountRollupMerger(RocksDbBackend backend, int level, long first, BooleanSupplier stopped) {
    this.backend = backend;
    this.level = level;
    this.first = first;
    this.stopped = stopped;
  }

  /**
   * Passes each key with a non-zero delta to {@code sink}, in ascending order.
   *
   * @return whether the level below had any rows
   */
  boolean mergeInto(ObjIntConsumer<byte[]> sink) {
    if (level > 1) {
      merge(sink);
    } else {
      byte[] from = {};
      while (from != null && !stopped.getAsBoolean()) {
        from = collect(from, sink);
      }
    }
    return foundRows;
  }

  /**
   * Sums in memory the deltas of as many keys from {@code from} on as fit, and passes them to
   * {@code sink}. Returns the key to continue at, or null if none is left.
   */
  private byte @Nullable [] collect(byte[] from, ObjIntConsumer<byte[]> sink) {
    NavigableMap<byte[], Integer> deltas = new TreeMap<>(Arrays::compareUnsigned);
    byte[] bound = null;
    long bytes = 0;
    try (RowIterator iterator =
        openIterator(0, first, first + backend.countIndexConfig().revisionsPerRollup(1))) {
      for (; iterator.isValid() && !stopped.getAsBoolean(); iterator.next()) {
        foundRows = true;
        CountRollupRowReader row = new CountRollupRowReader(iterator.key(), iterator.value());
        do {
          if (row.isBelow(from) || (bound != null && !row.isBelow(bound))) {
            continue;
          }
          int delta = row.delta();
          byte[] key = row.key();
          int sizeBefore = deltas.size();
          deltas.merge(key, delta, (sum, more) -> sum + more == 0 ? null : sum + more);
          bytes += (long) (deltas.size() - sizeBefore) * (ENTRY_OVERHEAD_BYTES + key.length);
          while (bytes > MAX_COLLECTED_BYTES && deltas.size() > 1) {
            bound = deltas.pollLastEntry().getKey();
            bytes -= ENTRY_OVERHEAD_BYTES + bound.length;
          }
        } while (row.next());
      }
    }
    for (Map.Entry<byte[], Integer> entry : deltas.entrySet()) {
      sink.accept(entry.getKey(), entry.getValue());
    }
    return bound;
  }

  private void merge(ObjIntConsumer<byte[]> sink) {
    PriorityQueue<RollupIterator> sources =
        new PriorityQueue<>(Comparator.comparing(RollupIterator::key, Arrays::compareUnsigned));
    try {
      long step = backend.countIndexConfig().revisionsPerRollup(level - 1);
      for (int i = 0; i < backend.countIndexConfig().fanOut(); i++) {
        long rollupStart = first + i * step;
        RollupIterator source =
            new RollupIterator(openIterator(level - 1, rollupStart, rollupStart + step));
        if (advance(source, sources)) {
          foundRows = true;
        }
      }
      drain(sources, sink);
    } finally {
      sources.forEach(RollupIterator::close);
    }
  }

  private void drain(PriorityQueue<RollupIterator> sources, ObjIntConsumer<byte[]> sink) {
    byte[] key = {};
    int delta = 0;
    for (RollupIterator smallest = sources.poll(); smallest != null; smallest = sources.poll()) {
      if (!Arrays.equals(key, smallest.key())) {
        if (delta != 0) {
          sink.accept(key, delta);
        }
        key = smallest.key();
        delta = 0;
      }
      delta += smallest.delta();
      advance(smallest, sources);
    }
    if (delta != 0) {
      sink.accept(key, delta);
    }
  }

  /** Advances the source and requeues it, or closes it if it is exhausted or fails. */
  private boolean advance(RollupIterator source, PriorityQueue<RollupIterator> sources) {
    boolean more = false;
    try {
      more = !stopped.getAsBoolean() && source.next();
    } finally {
      if (more) {
        sources.add(source);
      } else {
        source.close();
      }
    }
    return more;
  }

  /**
   * Opens an iterator with {@code fill_cache} set. Every scan starts with the same block of each
   * new SST file, which would otherwise be read again each time.
   */
  private RowIterator openIterator(int sourceLevel, long from, long end) {
    return backend.newIterator(
        ColumnFamily.COUNT,
        null,
        CountKeyCodec.rollupKey(sourceLevel, from),
        CountKeyCodec.rollupKey(sourceLevel, end),
        true);
  }

  /** Iterates over the keys of one rollup. */
  private static final class RollupIterator implements AutoCloseable {
    private final RowIterator iterator;
    private @Nullable CountRollupRowReader row;
    private byte[] key = {};

    RollupIterator(RowIterator iterator) {
      this.iterator = iterator;
    }

    boolean next() {
      CountRollupRowReader current = row;
      if (current == null || !current.next()) {
        if (current != null) {
          iterator.next();
        }
        if (!iterator.isValid()) {
          return false;
        }
        current = new CountRollupRowReader(iterator.key(), iterator.value());
        row = current;
      }
      key = current.key();
      return true;
    }

    byte[] key() {
      return key;
    }

    int delta() {
      CountRollupRowReader current = row;
      return current == null ? 0 : current.delta();
    }

    @Override
    public void close() {
      iterator.close();
    }
  }
}
