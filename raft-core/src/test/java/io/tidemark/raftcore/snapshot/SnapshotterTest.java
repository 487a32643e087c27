package io.tidemark.raftcore.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.codahale.metrics.MetricRegistry;
import io.tidemark.common.log.LogPosition;
import io.tidemark.raftcore.CheckpointSource;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.metrics.SnapshotMetrics;
import io.tidemark.raftcore.testing.EmptyRaftStorage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.Executor;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests up to which index the log is purged, without a cluster or a store. */
class SnapshotterTest {
  private static final long NO_INDEX = RaftLog.INVALID_LOG_INDEX;

  @TempDir Path directory;

  private final SnapshotStorage storage = new SnapshotStorage();
  private final FakeCheckpointSource fakeCheckpointSource = new FakeCheckpointSource();
  private final List<Purge> purges = new ArrayList<>();
  private final List<Throwable> fatalErrors = new ArrayList<>();

  /**
   * A recorded purge.
   *
   * @param latest the index of the latest snapshot at the time of the purge
   */
  private record Purge(long upTo, long latest) {}

  @Test
  void purgesLogOnlyUpToPreviousSnapshot() throws IOException {
    try (RaftStorage ratis = EmptyRaftStorage.createIn(directory)) {
      Snapshotter snapshotter = everyTenEntries(ratis, Runnable::run, 0);
      applyUpTo(snapshotter, 30);
    }
    assertEquals(List.of(new Purge(NO_INDEX, 10), new Purge(10, 20), new Purge(20, 30)), purges);
  }

  /** A follower that stopped at entry 41 can still catch up from the log. */
  @Test
  void delayedSnapshotsRetainOneIntervalOfLog() throws IOException {
    Queue<Runnable> background = new ArrayDeque<>();
    try (RaftStorage ratis = EmptyRaftStorage.createIn(directory)) {
      Snapshotter snapshotter = everyTenEntries(ratis, background::add, 0);
      for (long madeAt : List.of(10L, 45L, 50L, 60L)) {
        applyUpTo(snapshotter, madeAt);
        background.remove().run();
      }
    }
    assertEquals(
        List.of(new Purge(NO_INDEX, 10), new Purge(10, 45), new Purge(40, 50), new Purge(50, 60)),
        purges);
  }

  @Test
  void retainsCatchUpEntriesBeyondPreviousSnapshot() throws IOException {
    try (RaftStorage ratis = EmptyRaftStorage.createIn(directory)) {
      applyUpTo(everyTenEntries(ratis, Runnable::run, 25), 30);
    }
    assertEquals(
        List.of(new Purge(NO_INDEX, 10), new Purge(NO_INDEX, 20), new Purge(5, 30)), purges);
  }

  /** All sizes are in MiB, and so is each entry. */
  @ParameterizedTest
  @CsvSource({
    "0, 100000, 32",
    "100, 100000, 50",
    "2000, 100000, 192",
    "2000, 4096, 128",
    "0, 512, 16"
  })
  void intervalFollowsFromTheStoreAndTheVolume(long store, long volume, long interval)
      throws IOException {
    fakeCheckpointSource.logicalBytes = store << 20;
    try (RaftStorage ratis = EmptyRaftStorage.createIn(directory)) {
      Snapshotter snapshotter =
          create(ratis, Runnable::run, new SnapshotPolicy(RaftLimits.defaults(), volume << 20));
      while (purges.size() < 2) {
        fakeCheckpointSource.index++;
        snapshotter.onApplied(1 << 20);
      }
    }
    assertEquals(new Purge(interval, 2 * interval), purges.get(1));
  }

  @Test
  void termsWithoutWritesShortenTheLogToo() throws IOException {
    try (RaftStorage ratis = EmptyRaftStorage.createIn(directory)) {
      Snapshotter snapshotter = everyTenEntries(ratis, Runnable::run, 0);
      for (int term = 1; term <= 100; term++) {
        fakeCheckpointSource.index++;
        snapshotter.onTermStarted();
      }
    }
    assertEquals(List.of(new Purge(NO_INDEX, 32), new Purge(32, 64), new Purge(64, 96)), purges);
  }

  @Test
  void replacingTheLatestSnapshotKeepsTheLog() throws IOException {
    try (RaftStorage ratis = EmptyRaftStorage.createIn(directory)) {
      Snapshotter snapshotter = everyTenEntries(ratis, Runnable::run, 0);
      applyUpTo(snapshotter, 23);
      purges.clear();
      Path snapshots = ratis.getStorageDir().getStateMachineDir().toPath();
      Set<Path> directories = new HashSet<>();
      for (int i = 0; i < 3; i++) {
        snapshotter.replaceLatest();
        assertEquals(1, SnapshotFiles.list(snapshots).size());
        directories.add(SnapshotFiles.list(snapshots).get(0).directory());
      }
      assertEquals(3, directories.size());
      assertEquals(Collections.nCopies(3, new Purge(10, 23)), purges);
    }
  }

  @Test
  void takesNoSnapshotWhilePaused() throws IOException {
    try (RaftStorage ratis = EmptyRaftStorage.createIn(directory)) {
      Snapshotter snapshotter = everyTenEntries(ratis, Runnable::run, 0);
      applyUpTo(snapshotter, 3);
      snapshotter.pause();
      snapshotter.replaceLatest();
      assertEquals(NO_INDEX, latest());
    }
  }

  @Test
  void failureIsFatalUnlessAnInstallHasReplacedTheStore() throws IOException {
    RuntimeException failure = new IllegalStateException("the store is closed");
    try (RaftStorage ratis = EmptyRaftStorage.createIn(directory)) {
      Snapshotter snapshotter = everyTenEntries(ratis, Runnable::run, 0);
      fakeCheckpointSource.onCheckpoint =
          () -> {
            snapshotter.pause();
            throw failure;
          };
      applyUpTo(snapshotter, 25);
      assertEquals(List.of(), fatalErrors);

      snapshotter.resume();
      fakeCheckpointSource.onCheckpoint =
          () -> {
            throw failure;
          };
      applyUpTo(snapshotter, 30);
      assertEquals(List.of(failure), fatalErrors);
    }
  }

  private Snapshotter everyTenEntries(RaftStorage ratis, Executor background, long catchUpEntries)
      throws IOException {
    RaftLimits limits = RaftLimits.defaults().withSnapshotEntries(10, catchUpEntries);
    return create(ratis, background, new SnapshotPolicy(limits, Long.MAX_VALUE));
  }

  private Snapshotter create(RaftStorage ratis, Executor background, SnapshotPolicy policy)
      throws IOException {
    Snapshotter snapshotter =
        new Snapshotter(
            fakeCheckpointSource,
            storage,
            directory.resolve("building"),
            policy,
            background,
            new Snapshotter.Log() {
              @Override
              public void purge(long upTo) {
                purges.add(new Purge(upTo, latest()));
              }

              @Override
              public void onFatalError(Throwable cause) {
                fatalErrors.add(cause);
              }
            },
            new SnapshotMetrics(new MetricRegistry()));

    storage.init(ratis);
    snapshotter.resume();
    return snapshotter;
  }

  private void applyUpTo(Snapshotter snapshotter, long index) {
    while (fakeCheckpointSource.index < index) {
      fakeCheckpointSource.index++;
      snapshotter.onApplied(1);
    }
  }

  private long latest() {
    SnapshotInfo latest = storage.getLatestSnapshot();
    return latest == null ? RaftLog.INVALID_LOG_INDEX : latest.getIndex();
  }

  private static final class FakeCheckpointSource implements CheckpointSource {
    private long index;
    private long logicalBytes;
    private Runnable onCheckpoint = () -> {};

    @Override
    public long logicalBytes() {
      return logicalBytes;
    }

    @Override
    public LogPosition applied() {
      return new LogPosition(1, index);
    }

    @Override
    public LogPosition checkpoint(Path target) {
      onCheckpoint.run();
      try {
        Files.createDirectory(target);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return applied();
    }
  }
}
