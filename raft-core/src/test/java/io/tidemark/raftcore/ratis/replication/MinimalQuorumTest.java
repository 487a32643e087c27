package io.tidemark.raftcore.ratis.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.raftcore.peer.SubmitResult;
import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that, with one of three members down, a replication failure to the remaining follower only
 * delays a write.
 */
@Timeout(120)
@Tag("slow")
final class MinimalQuorumTest {
  // Injection points inside Ratis.
  private static final String RECEIVE = "RaftServerImpl.appendEntries";
  private static final String RESPOND = "RaftServerImpl.appendEntries.logComplete";

  @TempDir Path directory;

  /** The ID of the remaining follower. Streams to the stopped one may still be open. */
  private volatile String follower = "";

  private final AtomicBoolean failed = new AtomicBoolean();

  @AfterEach
  void removeRatisHook() {
    CodeInjectionForTesting.remove(RESPOND);
  }

  @Test
  void commitsEntryWhoseResponseWasLost() throws Exception {
    AtomicBoolean entries = new AtomicBoolean();
    assertWriteSurvives(() -> {
      CodeInjectionForTesting.put(
          RECEIVE,
          (local, remote, request) -> {
            entries.compareAndSet(false, hasEntries(request[1]));
            return false;
          });
      CodeInjectionForTesting.put(RESPOND, (local, remote, request) -> failOnceIf(entries.get()));
    });
  }

  @Test
  void resendsLostEntry() throws Exception {
    assertWriteSurvives(() ->
        CodeInjectionForTesting.put(
            RECEIVE, (local, remote, request) -> failOnceIf(hasEntries(request[1]))));
  }

  @Test
  void commitsThroughRestartedAppender() throws Exception {
    assertWriteSurvives(() ->
        Failpoint.BEFORE_SEND_APPEND.enable(
            AppendEntriesRequestProto.class, request -> failOnceIf(hasEntries(request))));
  }

  private boolean failOnceIf(boolean condition) {
    if (condition && failed.compareAndSet(false, true)) {
      throw new IllegalStateException("injected failure");
    }
    return false;
  }

  private boolean hasEntries(Object request) {
    return request instanceof AppendEntriesRequestProto append
        && append.getEntriesCount() > 0
        && append.getServerRequest().getReplyId().toStringUtf8().equals(follower);
  }

  private void assertWriteSurvives(Runnable injectFailure) throws Exception {
    try (ToyCluster cluster = new ToyCluster(directory, 3, Duration.ofSeconds(2)).startAll()) {
      int leader = cluster.awaitLeader(-1);
      cluster.stop((leader + 1) % 3);
      cluster.append(leader, "1");
      follower = cluster.peerId((leader + 2) % 3);
      long term = cluster.leadership(leader).term();
      injectFailure.run();

      SubmitResult once = cluster.propose(leader, leader, "2");

      assertTrue(failed.get());
      assertEquals(term, cluster.leadership(leader).term(), "no election took place");
      assertEquals(SubmitResult.APPLIED, once);
      assertEquals(2, cluster.stateMachine(leader).appliedProposals());
      assertEquals(List.of("1", "2"), cluster.read((leader + 2) % 3));
    }
  }
}
