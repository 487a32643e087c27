package io.tidemark.raftcore.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.google.protobuf.ByteString;
import io.tidemark.raftcore.LogLayout;
import io.tidemark.raftcore.fixtures.FakeRaftPeer;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.raftcore.ratis.election.LeadershipTransferManager;
import io.tidemark.raftcore.testing.ToyCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftGroupId;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Tests that nothing which handles a stalled disk waits for that disk. */
@Timeout(120)
@Tag("slow")
final class StalledDiskTest {
  @TempDir Path directory;

  @Test
  void stalledLeaderIsReplacedWhileLoggingBlocks() throws Exception {
    try (ToyCluster cluster = new ToyCluster(directory, 3).startAll();
        Stall stall = new Stall()) {
      int leader = cluster.awaitLeader(-1);
      stall.blockLogWorker(cluster, leader);
      var unused = cluster.node(leader).submit(ByteString.copyFromUtf8("first"));

      assertEquals(2, cluster.append(cluster.awaitLeader(leader), "second"));
    }
  }

  @Test
  void isolatedLeaderStepsDownWhileLoggingBlocks() {
    try (ToyCluster cluster = new ToyCluster(directory, 3).startAll();
        Stall stall = new Stall()) {
      int leader = cluster.awaitLeader(-1);
      // Early in a term, the check of the quorum waits as long as Ratis's own, which does not log.
      long end = System.nanoTime() + 2 * ToyCluster.ELECTION_TIMEOUT.toNanos();
      ToyCluster.await("the term to age", () -> System.nanoTime() - end > 0);
      cluster.isolate(leader);
      stall.awaitBlocked();

      RatisNode node = cluster.node(leader);
      assertTrue(node.leadershipTransfers().lostQuorumInCurrentTerm());
      ToyCluster.await("the leader to step down", () -> !node.leadership().isLeader());
    }
  }

  /** An event loop submits forwarded entries, and would wait while it holds the server lock. */
  @ParameterizedTest
  @ValueSource(ints = {8 << 10, 1_000_000})
  void stalledLeaderRejectsEntriesInsteadOfBlocking(int entryBytes) throws Exception {
    try (ToyCluster cluster = new ToyCluster(directory, 1).startAll();
        Stall stall = new Stall()) {
      RatisNode node = cluster.node(0);
      stall.blockLogWorker(cluster, 0);
      var unused = node.submit(ByteString.copyFromUtf8("first"));
      stall.awaitBlocked();

      ByteString entry = ByteString.copyFromUtf8("x".repeat(entryBytes));
      CompletableFuture<SubmitResult> firstResult =
          CompletableFuture.supplyAsync(() -> {
            CompletableFuture<SubmitResult> result;
            do {
              result = node.submit(entry);
            } while (!result.isDone());
            return result.join();
          });
      assertEquals(SubmitResult.REJECTED, firstResult.get(20, TimeUnit.SECONDS));
    }
  }

  /** More entries than the log worker can queue make Ratis wait while it holds the log lock. */
  @Test
  void stalledFollowerKeepsItsEventLoopRunning() throws Exception {
    try (ToyCluster cluster = new ToyCluster(directory, 3).startAll();
        Stall stall = new Stall()) {
      int leader = cluster.awaitLeader(-1);
      int follower = (leader + 1) % 3;
      long term = cluster.leadership(leader).term();
      long last = cluster.committedIndex(follower);
      stall.blockLogWorker(cluster, follower);
      try (FakeRaftPeer newStream = new FakeRaftPeer(cluster, leader, term, follower)) {
        var unused = newStream.append(term, last + 1, last + 20_000);
        stall.awaitBlocked();

        // Each read passes the follower's event loop, as do the leader's heartbeats meanwhile.
        long end = System.nanoTime() + ToyCluster.ELECTION_TIMEOUT.toNanos() / 2;
        do {
          assertEquals(
              last,
              cluster
                  .log(follower)
                  .readIndex(ToyCluster.REQUEST_TIMEOUT_NANOS)
                  .get(10, TimeUnit.SECONDS));
        } while (System.nanoTime() - end < 0);
      }
    }
  }

  /** Until it is closed, blocks log lines as the backend of an embedding application may. */
  private static final class Stall extends AppenderBase<ILoggingEvent> implements AutoCloseable {
    private final Logger logger = (Logger) LoggerFactory.getLogger(LeadershipTransferManager.class);
    private final CompletableFuture<Boolean> blocked = new CompletableFuture<>();
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

    Stall() {
      start();
      logger.addAppender(this);
    }

    void blockLogWorker(ToyCluster cluster, int i) throws IOException {
      RaftGroupId group = RaftGroupId.valueOf(LogLayout.groupId(cluster.clusterId()));
      ((RatisStateMachineAdapter) cluster.node(i).server().getDivision(group).getStateMachine())
          .beforeEachFlush(this::block);
    }

    void awaitBlocked() {
      blocked.orTimeout(30, TimeUnit.SECONDS).join();
    }

    @Override
    protected void append(ILoggingEvent event) {
      block();
    }

    private void block() {
      blocked.complete(true);
      ended.join();
    }

    @Override
    public void close() {
      logger.detachAppender(this);
      ended.complete(true);
    }
  }
}
