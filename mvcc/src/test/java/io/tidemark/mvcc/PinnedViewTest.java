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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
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
  void pinOfARevisionKeepsNothingUntilACompactionPassesIt() {
    store.setPinLimits(Duration.ZERO, 0);
    overwrite(20, 100_000);
    overwrite(1, 10);
    long revision = store.revision();
    PinnedView pin = pinRevision();
    overwrite(20, 100_000);
    StoreTestUtils.compact(store, ++index, revision);
    store.defragment().join();
    overwrite(20, 100_000);
    assertEquals(0, store.pinnedBytes());
    try (ReadView view = requireNonNull(pin.open())) {
      assertEquals(store.revision(), view.revision());
      assertEquals(10, requireNonNull(view.get(KEY, revision)).getValue().size());
    }

    compact();
    assertNull(pin.open());
  }

  @Test
  void pinOfARevisionOutlastsTheCompactionThatPassesIt() {
    overwrite(1, 10);
    long revision = store.revision();
    PinnedView pin = pinRevision();
    overwrite(20, 100_000);
    compact();
    try (ReadView view = requireNonNull(pin.open())) {
      assertEquals(10, requireNonNull(view.get(KEY, revision)).getValue().size());
    }
    pin.close();
    assertEquals(0, store.pinnedBytes());
  }

  @Test
  void countsTheBytesWrittenSinceTheFirstCompaction() {
    store.setPinLimits(LONG, MB);
    overwrite(20, 100_000);
    PinnedView first = pin();
    overwrite(20, 100_000);
    compact();
    assertPinnedMegabytes(2);
    overwrite(9, 100_000);
    compact();
    PinnedView renewed;
    try (ReadView view = requireNonNull(first.open())) {
      renewed = view.pin();
    }
    assertFalse(first.isExpired() || renewed.isExpired());
    assertPinnedMegabytes(2);

    overwrite(2, 100_000);
    assertNull(first.open());
    assertTrue(renewed.isExpired());
    assertEquals(0, store.pinnedBytes());
  }

  @Test
  void expiresWhenALaterCompactionExceedsTheLimit() {
    store.setPinLimits(LONG, MB);
    overwrite(20, 100_000);
    PinnedView pin = pin();
    StoreTestUtils.compact(store, ++index, 2);
    overwrite(20, 100_000);
    assertFalse(pin.isExpired());
    compact();
    assertTrue(pin.isExpired());
  }

  @ParameterizedTest
  @ValueSource(ints = {500, 100_000})
  @Tag("slow")
  void laterRowsNeitherCountNorStayOnDisk(int valueBytes) throws Exception {
    store.setPinLimits(LONG, MB);
    overwrite(1, 100_000);
    PinnedView pin = pin();
    for (int i = 0; i < 5; i++) {
      overwrite(2 * MB / valueBytes, valueBytes);
      store.flush();
      compactWithoutCollecting();
    }
    awaitSstBytesBelow(3 * MB);
    store.defragment().join();
    awaitSstBytesBelow(MB);
    assertPinnedMegabytes(0.1);
    try (ReadView view = requireNonNull(pin.open())) {
      assertEquals(100_000, requireNonNull(view.get(KEY, 0)).getValue().size());
    }
  }

  /** Of three versions with 1, 2 and 4 units, the pins keep 1, 1 + 2, and 2 + 4. */
  @ParameterizedTest
  @CsvSource({"0, 7, 1, 6", "0, 7, 2, 3", "1, 7, 0, 6", "1, 7, 2, 1", "2, 3, 0, 3", "2, 3, 1, 1"})
  void aSharedRowCountsOnceUntilItsLastPinIsClosed(
      int closedFirst, int unitsLeft, int closedSecond, int unitsLeftThen) {
    overwrite(1, 100_000);
    PinnedView first = pin();
    overwrite(1, 200_000);
    PinnedView second = pin();
    compact();
    overwrite(1, 400_000);
    List<PinnedView> pins = List.of(first, second, pin());
    overwrite(1, 800_000);
    compact();
    assertPinnedMegabytes(0.7);

    pins.get(closedFirst).close();
    assertPinnedMegabytes(unitsLeft / 10.0);
    pins.get(closedSecond).close();
    assertPinnedMegabytes(unitsLeftThen / 10.0);
    pins.forEach(PinnedView::close);
    assertEquals(0, store.pinnedBytes());
  }

  /** A lagging watcher has a pin for each compaction, none of which reaches the limit. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1_000})
  @Tag("slow")
  void aChainOfPinsIsBoundedAndSparesAPinThatKeepsLittle(int growthBytes) {
    store.setPinLimits(LONG, MB);
    List<PinnedView> chain = new ArrayList<>();
    store.setCompactionHandler((uncompacted, revision) -> chain.add(uncompacted.pin()));
    overwrite(1, 20_000);
    PinnedView small = pin();
    for (int i = 0; i < 30; i++) {
      overwrite(4, 50_000 + i * growthBytes);
      compact();
      assertTrue(store.pinnedBytes() < 1.5 * MB, "pinned: " + store.pinnedBytes());
    }
    assertFalse(small.isExpired());
    assertTrue(chain.subList(0, 24).stream().allMatch(PinnedView::isExpired));
    assertTrue(chain.subList(27, 30).stream().noneMatch(PinnedView::isExpired));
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

  @ParameterizedTest
  @ValueSource(ints = {500, 100_000})
  @Tag("slow")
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
    assertTrue(sstBytes() > 4L * MB);
    assertTrue(store.logicalBytes() < MB);
    assertEquals(4.5 * MB, (double) store.pinnedBytes(), MB);

    store.setPinLimits(Duration.ofMillis(500), Integer.MAX_VALUE);
    awaitSstBytesBelow(MB);
    assertTrue(pin.isExpired());
    assertEquals(0, store.pinnedBytes());
  }

  @Test
  void valuesThatWereCompactedBeforeThePinCountToo() throws Exception {
    overwrite(9, 100_000);
    compactWithoutCollecting();
    PinnedView pin = pin();
    store.defragment().join();
    store.defragment().join();
    assertPinnedMegabytes(0.8);

    store.setPinLimits(LONG, MB / 2);
    assertFalse(pin.isExpired());
    overwrite(1, MB / 2);
    assertTrue(pin.isExpired());
    awaitSstBytesBelow(700_000);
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
  void aBackupIsReportedAndExpiresOnlyWithTime() throws Exception {
    store.setPinLimits(LONG, 0);
    overwrite(20, 100_000);
    try (ReadView view = store.view();
        PinnedView backup = view.pinForBackup()) {
      PinnedView pin = pin();
      compact();
      store.defragment().join();
      overwrite(20, 100_000);
      compact();
      store.flush();
      assertTrue(pin.isExpired());
      assertFalse(backup.isExpired());
      assertPinnedMegabytes(2);

      backup.renew();
      store.setPinLimits(Duration.ofSeconds(1), 0);
      long renewedNanos;
      long startNanos = System.nanoTime();
      do {
        backup.renew();
        renewedNanos = System.nanoTime();
      } while (renewedNanos - startNanos < 1_200_000_000);
      assertFalse(backup.isExpired());
      store.setPinLimits(Duration.ZERO, 0);
      assertTrue(backup.isExpired());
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

  private PinnedView pinRevision() {
    try (ReadView view = store.view()) {
      return view.pinRevision(view.revision());
    }
  }

  private void assertPinnedMegabytes(double expected) {
    assertEquals(expected * MB, (double) store.pinnedBytes(), 10_000);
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

  /** Also deletes the compacted changes, which otherwise wait until there are enough of them. */
  private void compact() {
    compactWithoutCollecting();
    store.defragment().join();
  }

  private void compactWithoutCollecting() {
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
