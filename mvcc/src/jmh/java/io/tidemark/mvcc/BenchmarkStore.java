package io.tidemark.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.MvccLimits;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;

/**
 * A benchmark store with many keys and a history of 20,000 revisions: 80% overwrites, 10% creations
 * and 10% deletions. Filling it takes minutes, so it is kept between runs in {@code -Dstore.home},
 * by default the temporary directory.
 */
final class BenchmarkStore implements AutoCloseable {
  static final int COMMANDS_PER_ENTRY = 64;
  static final int REVISIONS_BACK = 10_000;
  private static final int HISTORY_ENTRIES = 312;
  private static final byte[] FIRST_KEY =
      "/registry/pods/namespace-000/pod-0000000000".getBytes(StandardCharsets.US_ASCII);
  private static final int NAMESPACE_END = "/registry/pods/namespace-000".length();

  final MvccStore store;
  final int keys;
  private final int valueBytes;
  private final byte[] randomBytes = new byte[1 << 20];
  private final SplittableRandom random = new SplittableRandom(7);
  private long index;
  private int newKeyCounter;

  private BenchmarkStore(MvccStore store, int keys, int valueBytes) {
    this.store = store;
    this.keys = keys;
    this.valueBytes = valueBytes;
    this.index = Math.max(0, store.applied().index());
    new java.util.Random(11).nextBytes(randomBytes);
  }

  static Path home() {
    return Path.of(System.getProperty("store.home", System.getProperty("java.io.tmpdir")));
  }

  static BenchmarkStore open(int keys, int valueBytes) throws Exception {
    Path directory = home().resolve("tidemark-bench-" + keys + "-" + valueBytes);
    Path complete = directory.resolve("complete");
    boolean filled = Files.exists(complete);
    Files.createDirectories(directory);
    MvccStore store = MvccStore.open(directory.resolve("db"), limits());
    BenchmarkStore opened = new BenchmarkStore(store, keys, valueBytes);
    if (!filled) {
      opened.fill();
      Files.createFile(complete);
    }
    return opened;
  }

  /** Creates and loads a store in {@code directory} that is not reused between runs. */
  static BenchmarkStore create(Path directory, int keys, int valueBytes) {
    BenchmarkStore opened =
        new BenchmarkStore(MvccStore.open(directory.resolve("db"), limits()), keys, valueBytes);
    opened.load();
    return opened;
  }

  private static MvccLimits limits() {
    long half = Long.getLong("store.memoryMiB", 128) * 1024 * 1024 / 2;
    return MvccLimits.defaults().withMemoryBytes(half, Math.min(half, 64 << 20));
  }

  private void fill() throws Exception {
    load();
    // Compact the initial load, so that only the following history is readable.
    commit(txn -> txn.compact(txn.revision()));
    store.physicalCompaction(store.compactRevision()).get();
    for (int i = 0; i < HISTORY_ENTRIES; i++) {
      writeHistoryEntry();
    }
    store.flush();
  }

  /** Loads the keys in ascending order, 1,000 per entry. */
  private void load() {
    int at = 0;
    while (at < keys) {
      int from = at;
      int to = Math.min(keys, at + 1_000);
      commit(txn -> {
        for (int i = from; i < to; i++) {
          txn.put(key(i), value(), 0);
        }
        txn.finishCommand();
      });
      at = to;
    }
  }

  private void writeHistoryEntry() {
    commit(txn -> {
      for (int i = 0; i < COMMANDS_PER_ENTRY; i++) {
        int roll = random.nextInt(10);
        if (roll == 0) {
          txn.put(newKey(), value(), 0);
        } else if (roll == 1) {
          txn.deleteRange(KeyRange.single(randomKey()), kv -> {});
        } else {
          txn.put(randomKey(), value(), 0);
        }
        txn.finishCommand();
      }
    });
  }

  interface TxnBody {
    void apply(WriteTxn txn);
  }

  void commit(TxnBody body) {
    try (WriteTxn txn = store.begin(1, ++index)) {
      body.apply(txn);
      txn.finishCommand();
      txn.commit();
    }
  }

  /** Commits one entry of overwrites. */
  void overwriteKeys() {
    commit(txn -> {
      for (int i = 0; i < COMMANDS_PER_ENTRY; i++) {
        txn.put(randomKey(), value(), 0);
        txn.finishCommand();
      }
    });
  }

  /** Commits one entry that creates keys at random positions. */
  void createKeys() {
    commit(txn -> {
      for (int i = 0; i < COMMANDS_PER_ENTRY; i++) {
        txn.put(newKey(), value(), 0);
        txn.finishCommand();
      }
    });
  }

  ByteString randomKey() {
    return key(random.nextInt(keys));
  }

  private ByteString newKey() {
    ByteString neighbor = randomKey();
    return neighbor.concat(
        ByteString.copyFromUtf8("-" + newKeyCounter++ + "-" + random.nextInt(1 << 20)));
  }

  /**
   * Returns a key in one of 1,000 namespaces. It is built by hand, because a formatter would
   * distort the measurement.
   */
  ByteString key(int number) {
    byte[] key = FIRST_KEY.clone();
    writeDigits(key, NAMESPACE_END, (int) ((long) number * 1_000 / keys));
    writeDigits(key, key.length, number);
    return UnsafeByteOperations.unsafeWrap(key);
  }

  private static void writeDigits(byte[] key, int end, int number) {
    for (int remaining = number, at = end - 1; remaining > 0; remaining /= 10, at--) {
      key[at] = (byte) ('0' + remaining % 10);
    }
  }

  /** Returns a value that is 50% compressible. */
  ByteString value() {
    byte[] value = new byte[valueBytes];
    int half = valueBytes / 2;
    System.arraycopy(randomBytes, random.nextInt(randomBytes.length - half), value, 0, half);
    return UnsafeByteOperations.unsafeWrap(value);
  }

  long pastRevision() {
    return store.revision() - REVISIONS_BACK;
  }

  @Override
  public void close() {
    store.close();
  }
}
