package io.tidemark.member.datadir;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.codahale.metrics.MetricRegistry;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.member.RaftMember;
import io.tidemark.member.config.BackgroundTasksConfig;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.config.WalConfig;
import io.tidemark.member.testing.TestCluster;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.fixtures.FreePorts;
import io.tidemark.raftcore.metrics.SnapshotMetrics;
import io.tidemark.watch.model.WatchLimits;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("slow")
class MemberStorageTest {
  @TempDir Path directory;

  private RaftMemberConfig config(long clusterId, long memberId, int port) {
    PeerInfo self = new PeerInfo(memberId, "a", List.of(URI.create("http://127.0.0.1:" + port)));
    return new RaftMemberConfig(
        clusterId,
        memberId,
        DirectoryIdentity.create(new SplittableRandom(1)),
        "a",
        List.of(self),
        List.of("http://127.0.0.1:1"),
        directory,
        WalConfig.DEFAULTS,
        self.peerUrls(),
        null,
        Duration.ofMillis(100),
        Duration.ofMillis(1500),
        Duration.ofMillis(100),
        MemoryBudget.DEFAULT,
        RaftLimits.defaults(),
        MvccLimits.defaults(),
        WatchLimits.forHeap(MemoryBudget.DEFAULT.heap()),
        BackgroundTasksConfig.NONE);
  }

  private static RaftMember start(RaftMemberConfig config) {
    return RaftMember.start(
        config,
        TestCluster.ENVIRONMENT,
        (name, operation, cause) -> {
          throw new AssertionError(operation, cause);
        },
        () -> {},
        new MetricRegistry());
  }

  private static String startFailureMessage(RaftMemberConfig config) {
    var failure = assertThrows(UncheckedIOException.class, () -> start(config).close());
    return String.valueOf(failure.getMessage());
  }

  private static void runOnce(RaftMemberConfig config) throws Exception {
    try (RaftMember member = start(config)) {
      assertTrue(member.awaitReady(Duration.ofSeconds(30)));
    }
  }

  @Test
  void rejectsOtherMemberOrClusterIdWithoutChanges() throws Exception {
    int port = FreePorts.take();
    RaftMemberConfig own = config(0xC1, 0xA1, port);
    runOnce(own);
    byte[] metadata = Files.readAllBytes(directory.resolve("member/metadata"));
    assertEquals(
        "rwx------",
        PosixFilePermissions.toString(Files.getPosixFilePermissions(directory.resolve("member"))));

    for (RaftMemberConfig other :
        List.of(config(0xC2, 0xA1, port), config(0xC1, 0xA2, port), config(7, 8, port))) {
      String message = startFailureMessage(other);
      assertTrue(message.contains("belongs to member a1 of cluster c1"), message);
    }

    assertArrayEquals(metadata, Files.readAllBytes(directory.resolve("member/metadata")));
    try (Stream<Path> groups = Files.list(directory.resolve("member/raft"))) {
      assertEquals(1, groups.count());
    }
    runOnce(own);
  }

  /**
   * Only the owner of a directory can change its mode, and under {@code fsGroup} the owner may be
   * another user.
   */
  @Test
  void aRestartKeepsGroupAccessButNotAccessForAllUsers() throws Exception {
    Path member = Files.createDirectory(directory.resolve("member"));
    for (List<String> modes :
        List.of(List.of("rwxrwx---", "rwxrwx---"), List.of("rwxr-xr-x", "rwx------"))) {
      Files.setPosixFilePermissions(member, PosixFilePermissions.fromString(modes.get(0)));
      new MemberStorage(config(0xC1, 0xA1, 1), new SnapshotMetrics(new MetricRegistry())).close();
      assertEquals(
          modes.get(1), PosixFilePermissions.toString(Files.getPosixFilePermissions(member)));
    }
  }

  @Test
  void aPeerPortInUseLeavesTheDirectoryUnclaimed() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      RaftMemberConfig own = config(0xC1, 0xA1, taken.getLocalPort());
      String message = startFailureMessage(own);
      assertEquals(
          "cannot listen for peers on 127.0.0.1:"
              + taken.getLocalPort()
              + ": Address already in use",
          message);
      assertFalse(Files.exists(directory.resolve("member")));
    }
  }
}
