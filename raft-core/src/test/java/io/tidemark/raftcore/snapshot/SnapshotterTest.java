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
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests up to which index the log is purged, without a cluster or a store. */
class SnapshotterTest {
  private static final long NO_INDEX = RaftLog.INVALID_LOG_INDEX;

  @TempDir Path directory;

  private final SnapshotStorage storage = new SnapshotStorage();
  private final FakeCheckpointSource fakeCheckpointSource = new FakeCheckpointSource();
  private final List<Purge> purges = new ArrayList<>();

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
      for (long madeAt : List.of(10L, 45L, 46L, 50L)) {
        applyUpTo(snapshotter, madeAt);
        background.remove().run();
      }
    }
    assertEquals(
        List.of(new Purge(NO_INDEX, 10), new Purge(10, 45), new Purge(30, 46), new Purge(40, 50)),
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

  private Snapshotter everyTenEntries(RaftStorage ratis, Executor background, long catchUpEntries)
      throws IOException {
    storage.init(ratis);
    return new Snapshotter(
        fakeCheckpointSource,
        storage,
        directory.resolve("building"),
        RaftLimits.defaults().withSnapshotEntries(10, catchUpEntries),
        background,
        upTo -> purges.add(new Purge(upTo, latest())),
        new SnapshotMetrics(new MetricRegistry()));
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

    @Override
    public LogPosition applied() {
      return new LogPosition(1, index);
    }

    @Override
    public LogPosition checkpoint(Path target) {
      try {
        Files.createDirectory(target);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return applied();
    }
  }
}
