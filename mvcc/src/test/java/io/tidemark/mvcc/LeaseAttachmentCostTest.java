package io.tidemark.mvcc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.KeyRange;
import io.tidemark.mvcc.model.LeaseAttachments;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.mvcc.rocksdb.RocksDbProbes;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that listing the keys of a lease does not get slower with those that it has had. */
@Tag("slow")
class LeaseAttachmentCostTest {
  private static final long LEASE = 2;

  @TempDir Path directory;
  private final Random random = new Random(1);

  @ParameterizedTest
  @CsvSource({"delete, 0", "delete, 5", "move, 5", "range, 0"})
  void scanPassesFewOfTheReleasedKeys(String release, int kept) {
    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults())) {
      write(store, txn -> randomKeys("", kept).forEach(key -> txn.put(key, key, LEASE)));
      for (int round = 0; round < 100; round++) {
        List<ByteString> keys = randomKeys(release.equals("range") ? "/" : "", 100);
        write(store, txn -> keys.forEach(key -> txn.put(key, key, LEASE)));
        write(
            store,
            txn -> {
              switch (release) {
                case "delete" -> keys.forEach(txn::delete);
                case "move" -> keys.forEach(key -> txn.put(key, key, LEASE + 1));
                default -> txn.deleteRange(KeyRange.prefix(utf8("/")), kv -> {});
              }
            });
      }
      try (ReadView view = store.view()) {
        Runnable scan = () -> assertEquals(kept, attached(view, LEASE).size());
        long passed = RocksDbProbes.countSkippedTombstones(store.backend(), scan);
        assertTrue(passed < 100, passed + " of 10,000 tombstones");
      }
    }
  }

  @Test
  void skippingHidesNoKeyFromAnyView() {
    Map<String, Long> leases = new TreeMap<>();
    try (MvccStore store = MvccStore.open(directory, MvccLimits.defaults())) {
      store.setDeletionLimits(2_000, 500, () -> {});
      for (int entry = 0; entry < 400; entry++) {
        Map<String, Long> before = new TreeMap<>(leases);
        try (ReadView old = store.view()) {
          write(store, txn -> changeRandomly(txn, leases));
          assertAttached(before, old);
        }
        try (ReadView view = store.view()) {
          assertAttached(leases, view);
        }
      }
    }
  }

  private void changeRandomly(WriteTxn txn, Map<String, Long> leases) {
    long lease = random.nextInt(4);
    if (lease != 0 && random.nextInt(8) == 0) {
      txn.deleteAttachedKeys(lease);
      leases.values().removeIf(attached -> attached == lease);
      return;
    }
    int first = 1_000 + random.nextInt(200);
    for (int i = random.nextInt(40); i > 0; i--) {
      String key = Integer.toString(first + i);
      txn.put(utf8(key), ByteString.EMPTY, lease);
      leases.put(key, lease);
    }
  }

  private static void assertAttached(Map<String, Long> leases, ReadView view) {
    List<String> all = new ArrayList<>();
    for (long lease : new long[] {1, 2, 3}) {
      List<String> keys =
          leases.keySet().stream().filter(key -> leases.getOrDefault(key, 0L) == lease).toList();
      assertEquals(keys, attached(view, lease));
      all.addAll(keys);
    }
    assertEquals(all, scan(view, ByteString.EMPTY));
  }

  private static List<String> attached(ReadView view, long lease) {
    return scan(view, LeaseAttachments.prefix(lease));
  }

  private static List<String> scan(ReadView view, ByteString prefix) {
    List<String> keys = new ArrayList<>();
    view.tableScanWhile(
        SystemTable.LEASE_KEY,
        prefix,
        (row, empty) -> keys.add(LeaseAttachments.attachedKey(row).toStringUtf8()));
    return keys;
  }

  private List<ByteString> randomKeys(String prefix, int count) {
    return random.longs(count).mapToObj(id -> utf8(prefix + Long.toHexString(id))).toList();
  }

  private static void write(MvccStore store, Consumer<WriteTxn> command) {
    try (WriteTxn txn = store.begin(1, store.applied().index() + 2)) {
      command.accept(txn);
      txn.finishCommand();
      txn.commit();
    }
  }

  private static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
