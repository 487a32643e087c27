package io.tidemark.raftcore.ratis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.testing.ToyCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a leader outside the voter set counts acknowledgements that arrive through a
 * replacement appender.
 *
 * <p>Tidemark transfers leadership before it removes a leader, so the test calls Ratis directly.
 * The leader is demoted to a listener rather than removed, because a removed Ratis leader closes
 * itself and may hang.
 */
@Timeout(120)
@Tag("slow")
final class ReplacedAppenderTest {
  /**
   * The number of AppendEntries sends to fail. Each failure makes the leader replace the follower's
   * appender, and one replacement must happen after Ratis has cached its follower list.
   */
  private static final int FAILURES = 10;

  /**
   * The leader hears nothing from its follower during those failures. On a busy machine they take
   * seconds, and must not make it step down.
   */
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(5);

  @TempDir Path directory;

  @Test
  void leaderCommitsItsDemotionDespiteAppenderRestarts() throws Exception {
    CountDownLatch failures = new CountDownLatch(FAILURES);
    try (ToyCluster cluster = new ToyCluster(directory, 2, ELECTION_TIMEOUT).startAll()) {
      int leader = cluster.awaitLeader(-1);
      cluster.append(leader, "v");
      RaftServer ratis = cluster.node(leader).server();
      CodeInjectionForTesting.put(
          GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST,
          (local, remote, request) -> {
            if (failures.getCount() > 0
                && request[0] instanceof AppendEntriesRequestProto append
                && append.getEntriesList().stream()
                    .anyMatch(ReplacedAppenderTest::isSingleVoterConfiguration)) {
              failures.countDown();
              throw new IllegalStateException("injected appender failure");
            }
            return false;
          });

      var reply = ratis.setConfigurationAsync(demotion(ratis)).get(30, TimeUnit.SECONDS);
      assertTrue(reply.isSuccess(), reply::toString);
      assertEquals(0, failures.getCount());
    } finally {
      CodeInjectionForTesting.remove(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST);
    }
  }

  private static boolean isSingleVoterConfiguration(LogEntryProto entry) {
    return entry.getConfigurationEntry().getPeersCount() == 1
        && entry.getConfigurationEntry().getOldPeersCount() == 0;
  }

  private static SetConfigurationRequest demotion(RaftServer ratis) throws Exception {
    var group = ratis.getGroups().iterator().next();
    List<RaftPeer> others =
        group.getPeers().stream().filter(peer -> !peer.getId().equals(ratis.getId())).toList();
    RaftPeer self =
        RaftPeer.newBuilder(group.getPeer(ratis.getId()))
            .setStartupRole(RaftPeerRole.LISTENER)
            .build();
    return new SetConfigurationRequest(
        ClientId.randomId(), ratis.getId(), group.getGroupId(), 1, others, List.of(self));
  }
}
