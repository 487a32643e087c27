package io.tidemark.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.member.testing.TestCluster;
import io.tidemark.raftcore.LogLayout;
import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests a member that fails to write a new term, in which Ratis stays. Nothing closes the member,
 * as in an application that embeds it.
 */
@Timeout(120)
@Tag("slow")
final class FailedTermWriteTest {
  @TempDir Path directory;

  enum Request {
    APPEND_ENTRIES,
    REQUEST_VOTE,
    INSTALL_SNAPSHOT
  }

  @ParameterizedTest
  @EnumSource
  void respondsToNoRequestOfThatTerm(Request request) throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3);
        FakeRaftPeer old = new FakeRaftPeer(cluster, 1, 1, 0)) {
      cluster.start(0);
      assertEquals(1, old.append(0, 0, 1).get().getMatchIndex());
      // A member denies votes while it still has a leader.
      TestCluster.await("the old leader to time out", old::grantsPreVote);
      Path obstacle = Files.createDirectory(logDirectory(cluster).resolve("raft-meta.tmp"));

      List<? extends CompletableFuture<?>> responses;
      try (FakeRaftPeer next = new FakeRaftPeer(cluster, 2, 2, 0)) {
        responses = Stream.generate(() -> send(next, request)).limit(10).toList();
        TestCluster.await("the fatal error", () -> !cluster.fatalErrors.isEmpty());
        int port = cluster.peer(0).peerUrls().get(0).getPort();
        TestCluster.await("the peer port to close", () -> isClosed(port));
        cluster.abort(0);
      }
      responses.forEach(response -> assertThrows(CompletionException.class, response::join));
      String error = cluster.fatalErrors.remove();
      assertTrue(error.contains("persisting the term and vote"), error);

      Files.delete(obstacle);
      cluster.start(0);
      try (FakeRaftPeer next = new FakeRaftPeer(cluster, 2, 2, 0)) {
        assertEquals(2, next.append(1, 2, 2).get().getMatchIndex());
      }
    }
  }

  @Test
  void startsInTheTermOfItsLastEntry() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3);
        FakeRaftPeer leader = new FakeRaftPeer(cluster, 1, 2, 0)) {
      cluster.start(0);
      assertEquals(1, leader.append(0, 0, 1).get().getMatchIndex());
      cluster.abort(0);
      Files.writeString(logDirectory(cluster).resolve("raft-meta"), "term=1\nvotedFor=\n");

      assertEquals(2, cluster.start(0).statusReporter().term());
    }
  }

  private static CompletableFuture<?> send(FakeRaftPeer peer, Request request) {
    return switch (request) {
      case APPEND_ENTRIES -> peer.append(1, 2, 2);
      case REQUEST_VOTE -> peer.requestVote(1, 1);
      case INSTALL_SNAPSHOT -> peer.sendChunk();
    };
  }

  private static Path logDirectory(TestCluster cluster) {
    Path member = cluster.directoryOf(0).resolve("member");
    return LogLayout.groupDirectory(member, cluster.clusterId()).resolve("current");
  }

  private static boolean isClosed(int port) {
    try (Socket unused = new Socket("127.0.0.1", port)) {
      return false;
    } catch (IOException refused) {
      return true;
    }
  }
}
