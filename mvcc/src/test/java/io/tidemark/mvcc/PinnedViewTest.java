package io.tidemark.mvcc;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.mvcc.model.MvccLimits;
import java.io.File;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class PinnedViewTest {
  private static final ByteString KEY = copyFromUtf8("k");
  private static final int MB = 1_000_000;
  private static final Duration LONG = Duration.ofHours(1);

  @TempDir Path directory;
  private final Random random = new Random(1);
  private MvccStore store;
  private long index;

  @BeforeEach
  void open() {
    store =
        MvccStore.open(
            directory, StoreTestUtils.withCompactionThresholds(MvccLimits.defaults(), 500, MB));
  }

  @AfterEach
  void close() {
    store.close();
    assertTrue(store.released().isDone());
  }

  @Test
  void doesNotExpireWithoutACompaction() {
    overwrite(1, 10);
    compact();
    store.setPinLimits(Duration.ZERO, 0);
    PinnedView pin = pin();
    overwrite(10, 100_000);
    try (ReadView view = requireNonNull(pin.open())) {
      assertEquals(10, requireNonNull(view.get(KEY, 0)).getValue().size());
    }
    assertEquals(1, store.pinnedViews());
    assertEquals(0, store.pinnedBytes());

    pin.close();
    pin.close();
    assertNull(pin.open());
    assertEquals(0, store.pinnedViews());
  }

  @Test
  void countsTheBytesWrittenSinceTheFirstCompaction() {
    store.setPinLimits(LONG, MB);
    PinnedView first = pin();
    overwrite(20, 100_000);
    compact();
    overwrite(6, 100_000);
    PinnedView second = pin();
    compact();
    PinnedView renewed;
    try (ReadView view = requireNonNull(first.open())) {
      renewed = view.pin();
    }
    assertFalse(renewed.isExpired());

    overwrite(6, 100_000);
    assertNull(first.open());
    assertTrue(renewed.isExpired());
    assertFalse(second.isExpired());
    overwrite(6, 100_000);
    assertTrue(second.isExpired());
  }

  @Test
  void theUncompactedViewOutlastsItsOwnCompactionOnly() {
    store.setPinLimits(LONG, 10_000);
    List<PinnedView> pins = new ArrayList<>();
    store.setCompactionHandler((uncompacted, revision) -> pins.add(uncompacted.pin()));
    for (int i = 0; i < 2_000; i++) {
      StoreTestUtils.put(store, ++index, "k" + i % 1_000, "v" + i);
    }
    compact();
    try (ReadView view = requireNonNull(pins.get(0).open())) {
      assertEquals("v0", StoreTestUtils.valueAt(view, copyFromUtf8("k0"), 2));
    }
    overwrite(1, 10_000);
    assertTrue(pins.get(0).isExpired());
  }

  /** Small values are in the history, and large ones in files of their own. */
  @ParameterizedTest
  @ValueSource(ints = {500, 100_000})
  void anIdleStoreReclaimsTheSpaceOfAnExpiredPin(int valueBytes) throws Exception {
    overwrite(4 * MB / valueBytes, valueBytes);
    PinnedView pin = pin();
    compact();
    overwrite(4 * MB / valueBytes, valueBytes);
    compact();
    // The second call returns after the manual compactions that follow the first.
    store.defragment().join();
    store.defragment().join();
    store.flush();
    assertTrue(sstBytes() > 4 * MB);
    assertTrue(store.logicalBytes() < MB);
    assertEquals(8 * MB, (double) store.pinnedBytes(), 2 * MB);

    store.setPinLimits(Duration.ofMillis(500), Integer.MAX_VALUE);
    awaitSstBytesBelow(MB);
    assertTrue(pin.isExpired());
    assertEquals(0, store.pinnedBytes());
  }

  @Test
  void aTimerEndsThePin() throws Exception {
    store.setPinLimits(Duration.ofMillis(300), Integer.MAX_VALUE);
    overwrite(40, 100_000);
    store.flush();
    PinnedView pin = pin();
    compact();
    awaitSstBytesBelow(MB);
    assertTrue(pin.isExpired());
  }

  @Test
  void aPinWithoutLimitIsReportedAndDelaysOnlyItsOwnSpace() throws Exception {
    store.setPinLimits(Duration.ZERO, 0);
    overwrite(20, 100_000);
    try (ReadView view = store.view();
        PinnedView backup = view.pinWithoutLimit()) {
      PinnedView pin = pin();
      compact();
      store.defragment().join();
      overwrite(20, 100_000);
      compact();
      store.flush();
      assertTrue(pin.isExpired());
      assertFalse(backup.isExpired());
      assertEquals(4 * MB, (double) store.pinnedBytes(), MB);
    }
    awaitSstBytesBelow(MB);
  }

  @Test
  void closingTheStoreEndsAllPins() {
    PinnedView pin = pin();
    try (ReadView view = requireNonNull(pin.open())) {
      store.close();
      assertTrue(pin.isExpired());
      assertNull(view.pin().open());
      assertNull(view.get(KEY, 0));
    }
  }

  @Test
  void pinOfAReplacedStoreLastsUntilItsLimit() {
    overwrite(1, 10);
    PinnedView pin = pin();
    store.closeReplaced();
    try (ReadView view = requireNonNull(pin.open())) {
      assertEquals(10, requireNonNull(view.get(KEY, 0)).getValue().size());
    }

    store.setPinLimits(Duration.ZERO, Long.MAX_VALUE / 2);

    store.released().join();
    assertTrue(pin.isExpired());
  }

  private PinnedView pin() {
    try (ReadView view = store.view()) {
      return view.pin();
    }
  }

  private void overwrite(int times, int valueBytes) {
    byte[] value = new byte[valueBytes];
    for (int i = 0; i < times; i++) {
      random.nextBytes(value);
      try (WriteTxn txn = store.begin(1, ++index)) {
        txn.put(KEY, ByteString.copyFrom(value), 0);
        txn.finishCommand();
        txn.commit();
      }
    }
  }

  private void compact() {
    StoreTestUtils.compact(store, ++index, store.revision());
    store.physicalCompaction(store.revision()).join();
  }

  private void awaitSstBytesBelow(long bytes) throws Exception {
    try (WatchService deletions = directory.getFileSystem().newWatchService()) {
      directory.register(deletions, StandardWatchEventKinds.ENTRY_DELETE);
      while (sstBytes() >= bytes) {
        WatchKey signal = deletions.take();
        signal.pollEvents();
        signal.reset();
      }
    }
  }

  private long sstBytes() {
    File[] files = directory.toFile().listFiles((parent, name) -> name.endsWith(".sst"));
    return Arrays.stream(requireNonNull(files)).mapToLong(File::length).sum();
  }
}
