package io.tidemark.raftcore.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.apache.ratis.util.Timestamp;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests which snapshots and log entries the leader retains for a follower that receives a snapshot,
 * and for how long.
 */
class SnapshotPinsTest {
  private static final long MAX_PINNED_LOG_BYTES = 400L << 20;

  @TempDir Path directory;

  private final SnapshotPins pins = new SnapshotPins();
  private final FakeFollower follower = new FakeFollower();

  @BeforeEach
  void pinIndexTenAMinuteAgo() throws IOException {
    pins.pin("a", snapshot(10), follower, ago(60));
  }

  @Test
  void retainsLogFromSnapshotThenFromMatchIndex() {
    assertTrue(pins.isPinned(10));
    assertFalse(pins.isPinned(20));
    assertEquals(8, pins.purgeableIndex(8, 10, 0));
    assertEquals(9, pins.purgeableIndex(30, 40, 0));
    follower.matchIndex = 10;
    assertFalse(pins.isPinned(10), "the snapshot is installed");
    assertEquals(9, pins.purgeableIndex(30, 40, 0));
    follower.matchIndex = 25;
    assertEquals(24, pins.purgeableIndex(30, 40, 0));
    follower.matchIndex = 40;
    assertEquals(30, pins.purgeableIndex(30, 40, 0));
    assertEquals(50, pins.purgeableIndex(50, 60, 0), "the pin was dropped");
  }

  @Test
  void followerThatNeverRespondedPinsNothing() throws IOException {
    follower.lastResponseTime = ago(2);
    pins.pin("a", snapshot(20), follower, ago(1));
    assertFalse(pins.isPinned(20));
    assertFalse(pins.isPinned(10), "only the latest transfer is pinned");
    assertEquals(30, pins.purgeableIndex(30, 40, 0));
  }

  @Test
  void readReplicaPinsItsSnapshotButNoLog() {
    follower.pinsLog = false;
    assertEquals(30, pins.purgeableIndex(30, 40, 0));
    assertTrue(pins.isPinned(10));
  }

  @Test
  void timedOutFollowerPinsNothing() {
    follower.lastResponseTime = ago(25);
    assertTrue(pins.isPinned(10));
    assertEquals(9, pins.purgeableIndex(30, 40, 0));
    follower.lastResponseTime = ago(31);
    assertFalse(pins.isPinned(10));
    assertEquals(30, pins.purgeableIndex(30, 40, 0));
  }

  @Test
  void dropsPinWhenLogOutgrowsSnapshot() {
    assertEquals(9, pins.purgeableIndex(30, 40, MAX_PINNED_LOG_BYTES + 3));
    assertEquals(30, pins.purgeableIndex(30, 40, MAX_PINNED_LOG_BYTES + 4));
    assertFalse(pins.isPinned(10));
    assertEquals(30, pins.purgeableIndex(30, 40, 0));
  }

  private static Timestamp ago(int seconds) {
    return Timestamp.currentTime().addTimeMs(-1000L * seconds);
  }

  /** Creates a snapshot of three bytes. */
  private SnapshotInfo snapshot(long index) throws IOException {
    Path file = Files.writeString(directory.resolve("f" + index), "abc");
    return new FileListSnapshotInfo(List.of(new FileInfo(file, null)), TermIndex.valueOf(1, index));
  }

  private static final class FakeFollower implements SnapshotPins.FollowerProgress {
    private long matchIndex = -1;
    private Timestamp lastResponseTime = Timestamp.currentTime();
    private boolean pinsLog = true;

    @Override
    public boolean pinsLog() {
      return pinsLog;
    }

    @Override
    public long matchIndex() {
      return matchIndex;
    }

    @Override
    public Timestamp lastResponseTime() {
      return lastResponseTime;
    }
  }
}
