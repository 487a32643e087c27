package io.tidemark.mvcc;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.compaction.CompactionBatchRunner;
import io.tidemark.mvcc.compaction.CompactionListener;
import io.tidemark.mvcc.history.EventFilter;
import io.tidemark.mvcc.history.HistoryCursor;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.rocksdb.RocksDbBackend;
import io.tidemark.mvcc.schema.ColumnFamily;
import io.tidemark.mvcc.schema.CompactionState;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Measures the costs that JMH does not: CPU time of the writing thread and of the process, bytes
 * written, disk usage, history scans, compaction batches and the time to open the store. Prints one
 * line per measurement. Bytes written come from {@code /proc/self/io} and need Linux.
 *
 * <p>Arguments: the number of keys, the value size in bytes, and the number of entries of 64
 * overwrites.
 */
public final class FootprintBench {
  private final BenchmarkStore filled;
  private final Path directory;

  private FootprintBench(BenchmarkStore filled, Path directory) {
    this.filled = filled;
    this.directory = directory;
  }

  public static void main(String[] args) throws Exception {
    int keys = Integer.parseInt(args[0]);
    int valueBytes = Integer.parseInt(args[1]);
    int entries = Integer.parseInt(args[2]);
    Path directory = Files.createTempDirectory(BenchmarkStore.home(), "tidemark-bench-footprint");
    try {
      ResourceUsage start = ResourceUsage.now();
      BenchmarkStore filled = BenchmarkStore.create(directory, keys, valueBytes);
      filled.store.flush();
      start.print("load, in order", keys);
      FootprintBench bench = new FootprintBench(filled, directory);
      bench.run(entries);
    } finally {
      WriteBench.deleteRecursively(directory);
    }
  }

  private void run(int entries) throws Exception {
    int commands = entries * BenchmarkStore.COMMANDS_PER_ENTRY;
    System.out.printf("disk after load: %d MB%n", diskUsage() >> 20);
    ResourceUsage start = ResourceUsage.now();
    for (int i = 0; i < entries; i++) {
      filled.overwriteKeys();
    }
    start.print("overwrite", commands);
    filled.store.flush();
    start = ResourceUsage.now();
    for (int i = 0; i < entries; i++) {
      filled.createKeys();
    }
    start.print("create, at random", commands);
    filled.store.flush();
    System.out.printf("disk before compaction: %d MB%n", diskUsage() >> 20);
    measureHistoryScan(1);
    measureHistoryScan(100);
    measureCompaction();
    long opened = System.nanoTime();
    filled.store.close();
    System.out.printf("close: %.0f ms%n", (System.nanoTime() - opened) / 1e6);
    opened = System.nanoTime();
    try (MvccStore store = MvccStore.open(directory.resolve("db"), MvccLimits.defaults())) {
      System.out.printf(
          "open: %.0f ms, revision %d%n", (System.nanoTime() - opened) / 1e6, store.revision());
      System.out.printf("disk after compaction: %d MB%n", diskUsage() >> 20);
    }
  }

  /** Scans the history twice; the first pass warms up the JIT. */
  private void measureHistoryScan(int matchOneIn) {
    EventFilter filter = samplingFilter(matchOneIn);
    for (int round = 0; round < 2; round++) {
      try (ReadView view = filled.store.view();
          HistoryCursor cursor = view.history(2, filter, Long.MAX_VALUE)) {
        long start = System.nanoTime();
        long revisions = 0;
        while (cursor.next()) {
          revisions++;
        }
        double seconds = (System.nanoTime() - start) / 1e9;
        System.out.printf(
            "history scan, 1 in %d matching: %.0f revisions/s over %d%n",
            matchOneIn, revisions / seconds, revisions);
      }
    }
  }

  private static EventFilter samplingFilter(int keys) {
    return new EventFilter() {
      @Override
      public boolean matches(ByteString key, boolean deletion) {
        return (key.hashCode() & Integer.MAX_VALUE) % keys == 0;
      }

      @Override
      public boolean needsPrevKv(ByteString key, boolean deletion) {
        return false;
      }
    };
  }

  /** Runs the compaction batches on this thread while the store's own compactor is idle. */
  private void measureCompaction() {
    RocksDbBackend backend = filled.store.backend();
    CompactionBatchRunner batchRunner =
        new CompactionBatchRunner(
            backend,
            MvccLimits.defaults().compactionBatchRows(),
            CompactionListener.NONE,
            (removed, bytes) -> {});
    CompactionState state = CompactionState.INITIAL.begin(filled.store.revision());
    long[] times = new long[1 << 20];
    int count = 0;
    ResourceUsage start = ResourceUsage.now();
    while (state.isInProgress()) {
      long begin = System.nanoTime();
      state = batchRunner.run(state);
      times[count++] = System.nanoTime() - begin;
    }
    long[] sorted = Arrays.copyOf(times, count);
    Arrays.sort(sorted);
    System.out.printf(
        "compaction batch of %d rows: median %.2f ms, p99 %.2f ms, max %.2f ms, %d batches%n",
        MvccLimits.defaults().compactionBatchRows(),
        sorted[count / 2] / 1e6,
        sorted[count * 99 / 100] / 1e6,
        sorted[count - 1] / 1e6,
        count);
    start.print("compaction", count * MvccLimits.defaults().compactionBatchRows());
    ResourceUsage files = ResourceUsage.now();
    backend.flush();
    try (org.rocksdb.CompactRangeOptions options = new org.rocksdb.CompactRangeOptions()) {
      for (ColumnFamily family : ColumnFamily.values()) {
        backend.compactRange(family, null, null, options);
      }
    }
    files.print("manual RocksDB compaction", 1);
  }

  /** Returns the total file size. Files deleted during the listing count as 0. */
  private long diskUsage() throws IOException {
    try (var files = Files.list(directory.resolve("db"))) {
      return files.mapToLong(file -> file.toFile().length()).sum();
    }
  }

  /** A sample of the elapsed time, CPU time and bytes written. */
  private record ResourceUsage(long nanos, long threadNanos, long processNanos, long written) {
    static ResourceUsage now() {
      var system =
          (com.sun.management.OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
      return new ResourceUsage(
          System.nanoTime(),
          ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime(),
          system.getProcessCpuTime(),
          writtenBytes());
    }

    void print(String label, int operations) {
      ResourceUsage end = now();
      System.out.printf(
          "%s: %.2f us, thread %.2f us, process %.2f us, %d bytes written; mean of %d"
              + " operations%n",
          label,
          (end.nanos - nanos) / 1e3 / operations,
          (end.threadNanos - threadNanos) / 1e3 / operations,
          (end.processNanos - processNanos) / 1e3 / operations,
          (end.written - written) / operations,
          operations);
    }

    private static long writtenBytes() {
      try {
        for (String line : Files.readAllLines(Path.of("/proc/self/io"))) {
          if (line.startsWith("write_bytes: ")) {
            return Long.parseLong(line.substring("write_bytes: ".length()));
          }
        }
      } catch (IOException e) {
        return 0;
      }
      return 0;
    }
  }
}
