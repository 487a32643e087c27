package io.tidemark.member.store;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.log.LogPosition;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.model.MvccLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which store is live after a snapshot was received, without Ratis. */
class StoreDirectoryTest {
  @TempDir Path directory;

  private Path snapshots;
  private Path received;

  @BeforeEach
  void receiveEntrySeven() throws IOException {
    snapshots = directory.resolve("sm");
    received = Files.createDirectories(snapshots).resolve("checkpoint-1_7");
    try (MvccStore leader = MvccStore.open(directory.resolve("leader"), MvccLimits.defaults())) {
      leader.advance(1, 7);
      assertEquals(new LogPosition(1, 7), leader.checkpoint(received));
    }
  }

  @Test
  void replacedStoreIsOpenedAfterRestart() {
    StoreDirectory storeDirectory = storeDirectory(directory.resolve("none"));
    try (MvccStore old = storeDirectory.open()) {
      old.advance(1, 3);
      try (MvccStore restored = storeDirectory.replaceWith(received)) {
        restored.advance(1, 8);
      }
    }
    try (MvccStore live = storeDirectory(directory.resolve("none")).open()) {
      assertEquals(new LogPosition(1, 8), live.applied());
    }
  }

  @Test
  void openRestoresSnapshotOnlyIfNewerThanStore() {
    try (MvccStore old = storeDirectory(directory.resolve("none")).open()) {
      old.advance(1, 3);
    }
    try (MvccStore live = storeDirectory(snapshots).open()) {
      assertEquals(new LogPosition(1, 7), live.applied());
      live.advance(2, 9);
    }
    try (MvccStore live = storeDirectory(snapshots).open()) {
      assertEquals(new LogPosition(2, 9), live.applied());
    }
  }

  private StoreDirectory storeDirectory(Path from) {
    return new StoreDirectory(directory.resolve("kv"), from, MvccLimits.defaults(), "home");
  }
}
