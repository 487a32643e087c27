package io.tidemark.member.bootstrap;

import static io.tidemark.member.bootstrap.SimulatedProcess.PEERS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.member.bootstrap.StartupDecision.Action;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.datadir.MemberMetadata;
import io.tidemark.raftcore.config.PeerInfo;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the decisions that {@link BootstrapSimulation} does not model: other releases, and time
 * limits. The local member is the first of three.
 */
final class StartupPolicyTest {
  private static final DirectoryIdentity LOCAL =
      new DirectoryIdentity(7, 0, "", Map.of(), Map.of(), Map.of());
  private static final DirectoryIdentity RUNNING = LOCAL.onNewTimeline("t", Map.of());
  private static final MemberMetadata EMPTY = MemberMetadata.empty(LOCAL);

  /** The response of a release that is not supported has no directory. */
  private static final DescribeClusterResponse UNSUPPORTED =
      DescribeClusterResponse.newBuilder()
          .setClusterId(3)
          .setMemberId(2)
          .setHasLeader(true)
          .build();

  private static StartupPolicy policy(StartupMode mode, boolean autopilot, boolean force) {
    SimulatedVolume volume = new SimulatedVolume();
    volume.directory = LOCAL;
    return new StartupPolicy(
        new SimulatedProcess(0, 0, 3, false, volume).flags(autopilot), mode, force);
  }

  private static MemberMetadata member(RaftMemberConfig flags) {
    return MemberMetadata.of(flags).withDirectory(RUNNING);
  }

  private static PeerResponses round(int number, Map<PeerInfo, DescribeClusterResponse> responses) {
    return new PeerResponses(responses, Map.of(), number, Duration.ZERO, 1);
  }

  private static DescribeClusterResponse.Builder running(int id) {
    return UNSUPPORTED.toBuilder().setMemberId(id).setDirectory(RUNNING.toProto());
  }

  @ParameterizedTest
  @CsvSource({"STATIC, false", "JOIN, false", "STATIC, true", "JOIN, true"})
  void emptyMemberTreatsAPeerWithoutADirectoryAsAbsent(StartupMode mode, boolean autopilot) {
    assertEquals(
        policy(mode, autopilot, false).decide(EMPTY, round(1, Map.of()), null),
        policy(mode, autopilot, false)
            .decide(EMPTY, round(1, Map.of(PEERS.get(1), UNSUPPORTED)), null));
  }

  @Test
  void peersOfAnUnsupportedReleaseStopNoMemberThatHasData() {
    StartupPolicy policy = policy(StartupMode.STATIC, true, false);
    PeerResponses peers =
        round(
            1,
            Map.of(
                PEERS.get(1),
                UNSUPPORTED,
                PEERS.get(2),
                UNSUPPORTED.toBuilder().setMemberId(3).build()));
    MemberMetadata metadata = member(policy.flags());
    assertEquals(StartupDecision.RESUME, policy.decide(metadata, peers, null));
    var raft = new StartupPolicy.RaftState(PEERS.subList(0, 3), id -> false, false, true, false);
    assertEquals(StartupDecision.RESUME, policy.decide(metadata, peers, raft));
  }

  /** With autopilot, an initial member announces the timeline before it opens its store. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void joinRefusesTheHighestLevelThatAMemberReports(boolean autopilot) {
    DescribeClusterResponse later =
        running(3).setFeatureLevel(77).setFeatureLevelRelease("77.0").build();
    StartupDecision decision =
        policy(StartupMode.JOIN, autopilot, false)
            .decide(
                EMPTY,
                round(1, Map.of(PEERS.get(1), running(2).build(), PEERS.get(2), later)),
                null);
    assertEquals(Action.REFUSE, decision.action());
    assertTrue(decision.reason().contains("the cluster is at feature level 77"), decision::reason);
  }

  @Test
  void peerWithoutALevelDoesNotPreventAJoin() {
    StartupDecision decision =
        policy(StartupMode.JOIN, true, false)
            .decide(EMPTY, round(1, Map.of(PEERS.get(1), running(2).build())), null);
    assertEquals(Action.WAIT, decision.action());
    assertEquals(List.of(PEERS.get(1)), decision.members().stream().map(PeerView::peer).toList());
  }

  @ParameterizedTest
  @CsvSource({"60, WAIT", "61, REFUSE"})
  void joinWaitsAMinuteForAResponse(int seconds, Action expected) {
    PeerResponses silent =
        new PeerResponses(
            Map.of(),
            Map.of(URI.create("http://m1:2380"), "refused"),
            9,
            Duration.ofSeconds(seconds),
            1);
    assertEquals(
        expected, policy(StartupMode.JOIN, false, false).decide(EMPTY, silent, null).action());
  }

  @ParameterizedTest
  @CsvSource({
    // autopilot, force, rounds, peers that respond, action
    "false, false, 0, 0, RESUME",
    "true, false, 0, 0, WAIT",
    "true, false, 1, 0, WAIT",
    "true, false, 1, 1, RESUME",
    "true, false, 2, 0, RESUME",
    "false, true, 0, 0, WAIT",
    "false, true, 1, 1, WAIT",
    "false, true, 2, 0, FORCE",
    "false, true, 2, 1, REFUSE",
    "true, true, 2, 1, REFUSE"
  })
  void restartAsksThePeersAtMostTwice(
      boolean autopilot, boolean force, int rounds, int responding, Action expected) {
    StartupPolicy policy = policy(StartupMode.STATIC, autopilot, force);
    PeerResponses peers =
        round(rounds, responding == 0 ? Map.of() : Map.of(PEERS.get(1), running(2).build()));
    assertEquals(expected, policy.decide(member(policy.flags()), peers, null).action());
  }
}
