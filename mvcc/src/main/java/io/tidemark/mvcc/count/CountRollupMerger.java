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
 * Adds up the nets of the runs of one level that make up one of the next, key by key. Thread:
 * count.
 *
 * <p>Single revisions are many and small, so they are collected in memory, as many keys at a time
 * as fit; runs are few and may be large, so they are merged.
 */
final class CountRollupMerger {
  private static final int COLLECTED_KEYS_MAX = 65_536;

  private final RocksDbBackend engine;
  private final int level;
  private final long first;
  private final BooleanSupplier stopped;
  private boolean foundRows;

  CountRollupMerger(RocksDbBackend engine, int level, long first, BooleanSupplier stopped) {
    this.engine = engine;
    this.level = level;
    this.first = first;
    this.stopped = stopped;
  }

  /**
   * Gives the keys whose nets don't add up to zero, ascending; tells whether there was a row to
   * read at all.
   */
  boolean into(ObjIntConsumer<byte[]> keys) {
    if (level > 1) {
      merge(keys);
    } else {
      byte[] from = {};
      while (from != null && !stopped.getAsBoolean()) {
        from = collect(from, keys);
      }
    }
    return foundRows;
  }

  /** Returns the key to go on with, null if that was all. */
  private byte @Nullable [] collect(byte[] from, ObjIntConsumer<byte[]> keys) {
    NavigableMap<byte[], Integer> nets = new TreeMap<>(Arrays::compareUnsigned);
    byte[] bound = null;
    try (RowIterator scan = rows(0, first, first + engine.shape().revisions(1))) {
      for (; scan.valid() && !stopped.getAsBoolean(); scan.next()) {
        foundRows = true;
        CountRollupRowReader row = new CountRollupRowReader(scan.key(), scan.value());
        do {
          if (row.isBelow(from) || (bound != null && !row.isBelow(bound))) {
            continue;
          }
          int net = row.net();
          nets.merge(row.key(), net, (sum, more) -> sum + more == 0 ? null : sum + more);
          if (nets.size() > COLLECTED_KEYS_MAX) {
            bound = nets.pollLastEntry().getKey();
          }
        } while (row.next());
      }
    }
    for (Map.Entry<byte[], Integer> entry : nets.entrySet()) {
      keys.accept(entry.getKey(), entry.getValue());
    }
    return bound;
  }

  private void merge(ObjIntConsumer<byte[]> keys) {
    PriorityQueue<RollupIterator> sources =
        new PriorityQueue<>(Comparator.comparing(RollupIterator::key, Arrays::compareUnsigned));
    try {
      long step = engine.shape().revisions(level - 1);
      for (int i = 0; i < engine.shape().fanOut(); i++) {
        long run = first + i * step;
        RollupIterator source = new RollupIterator(rows(level - 1, run, run + step));
        if (advance(source, sources)) {
          foundRows = true;
        }
      }
      drain(sources, keys);
    } finally {
      sources.forEach(RollupIterator::close);
    }
  }

  private void drain(PriorityQueue<RollupIterator> sources, ObjIntConsumer<byte[]> keys) {
    byte[] key = {};
    int net = 0;
    for (RollupIterator least = sources.poll(); least != null; least = sources.poll()) {
      if (!Arrays.equals(key, least.key())) {
        if (net != 0) {
          keys.accept(key, net);
        }
        key = least.key();
        net = 0;
      }
      net += least.net();
      advance(least, sources);
    }
    if (net != 0) {
      keys.accept(key, net);
    }
  }

  /** Puts the source back with its next key; closes it when there is none, or the scan fails. */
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

  /** Through the cache: each scan begins with the same block of every new file. */
  private RowIterator rows(int of, long from, long end) {
    return engine.scan(
        ColumnFamily.COUNT,
        null,
        CountKeyCodec.runKey(of, from),
        CountKeyCodec.runKey(of, end),
        true);
  }

  /** The keys of one run. */
  private static final class RollupIterator implements AutoCloseable {
    private final RowIterator scan;
    private @Nullable CountRollupRowReader row;
    private byte[] key = {};

    RollupIterator(RowIterator scan) {
      this.scan = scan;
    }

    boolean next() {
      CountRollupRowReader current = row;
      if (current == null || !current.next()) {
        if (current != null) {
          scan.next();
        }
        if (!scan.valid()) {
          return false;
        }
        current = new CountRollupRowReader(scan.key(), scan.value());
        row = current;
      }
      key = current.key();
      return true;
    }

    byte[] key() {
      return key;
    }

    int net() {
      CountRollupRowReader current = row;
      return current == null ? 0 : current.net();
    }

    @Override
    public void close() {
      scan.close();
    }
  }
}
