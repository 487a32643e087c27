package io.tidemark.member.membership;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.peerpb.JoinRequest;
import io.tidemark.clusterconfig.model.Password;
import io.tidemark.member.config.AutopilotConfig;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.command.Command;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the evidence and the credentials that the leader requires before it changes anything. */
final class JoinCoordinatorTest {
  private static final String URL = "http://m2:2380";
  private static final long JOINING = 0x99;
  private static final JoinRequest REQUEST =
      JoinRequest.newBuilder()
          .setMemberId(JOINING)
          .setTimeline("T")
          .setClusterToken("token")
          .addPeerUrls(URL)
          .build();

  private final Leader leader = new Leader();

  private static AutopilotConfig config(@Nullable String password, boolean peerCertificates) {
    return new AutopilotConfig(
        "token", password == null ? null : new Password(password), peerCertificates, true, "");
  }

  private static JoinRequest signed(String password, JoinRequest request) {
    return REQUEST.toBuilder()
        .setPasswordProof(config(password, false).passwordProof(request))
        .build();
  }

  private boolean changes(AutopilotConfig config, JoinRequest request) {
    leader.proposed.clear();
    assertEquals(
        1,
        new JoinCoordinator(1, config, leader, leader, Thread::startVirtualThread)
            .join(request)
            .join()
            .getMemberId());
    return !leader.proposed.isEmpty();
  }

  @Test
  void authenticationKeepsOutAProcessThatKnowsOnlyTheToken() {
    assertTrue(changes(config(null, false), REQUEST));
    assertFalse(changes(config("secret", false), REQUEST), "even before it has been enabled");
    leader.authEnabled = true;
    assertFalse(changes(config(null, false), REQUEST));
    assertFalse(changes(config("secret", false), signed("guess", REQUEST)));
    assertFalse(
        changes(
            config("secret", false), signed("secret", REQUEST.toBuilder().setMemberId(7).build())));
    assertFalse(
        changes(
            config("secret", false),
            signed("secret", REQUEST.toBuilder().setPeerUrls(0, "http://other:1").build())));
    assertTrue(changes(config("secret", false), signed("secret", REQUEST)));
    assertTrue(changes(config(null, true), REQUEST));
  }

  @Test
  void memberIsReplacedOnlyIfItIsSilentAndItsUrlLeadsToTheSender() {
    leader.members = List.of(Member.newBuilder().setID(2).addPeerURLs(URL).build());
    AutopilotConfig config = config(null, false);
    assertFalse(changes(config, REQUEST.toBuilder().setTimeline("other").build()));
    for (long other : List.of(0L, JOINING + 1)) {
      leader.reached = other;
      assertFalse(changes(config, REQUEST));
    }
    leader.reached = JOINING;
    leader.active = completedFuture(true);
    assertFalse(changes(config, REQUEST));
    leader.active = completedFuture(false);
    assertTrue(changes(config, REQUEST));
    assertEquals(List.of(MemberChanges.remove(2, true)), leader.proposed);
  }

  @Test
  void onlyAFewRequestsWaitForTheOtherMembers() {
    leader.members = List.of(Member.newBuilder().setID(2).addPeerURLs(URL).build());
    JoinCoordinator coordinator =
        new JoinCoordinator(1, config(null, false), leader, leader, Thread::startVirtualThread);
    for (int round = 0; round < 2; round++) {
      leader.active = new CompletableFuture<>();
      List<CompletableFuture<?>> responses = new ArrayList<>();
      for (int i = 0; i < 10; i++) {
        responses.add(coordinator.join(REQUEST));
        assertEquals(i >= 8, responses.getLast().isDone());
      }
      leader.active.complete(true);
      responses.forEach(CompletableFuture::join);
    }
  }

  private static final class Leader implements JoinCoordinator.Cluster, ReadOnlyReplicationGroup {
    final List<Command> proposed = new ArrayList<>();
    List<Member> members = List.of();
    boolean authEnabled;
    CompletableFuture<Boolean> active = completedFuture(false);
    long reached = JOINING;

    @Override
    public String timeline() {
      return "T";
    }

    @Override
    public boolean isAuthEnabled() {
      return authEnabled;
    }

    @Override
    public List<Member> members() {
      return members;
    }

    @Override
    public Set<Long> readReplicas() {
      return Set.of();
    }

    @Override
    public CompletableFuture<Long> joiningIdAt(String peerUrl) {
      return completedFuture(reached);
    }

    @Override
    public CompletableFuture<Boolean> isActive(long memberId) {
      return active;
    }

    @Override
    public CompletableFuture<Optional<EtcdError>> propose(Command change) {
      proposed.add(change);
      return completedFuture(Optional.empty());
    }

    @Override
    public boolean isLeaderReady() {
      return true;
    }

    @Override
    public boolean isRecentlyActive(long id) {
      return false;
    }

    @Override
    public long lastIndex() {
      return 0;
    }

    @Override
    public boolean hasReplicated(long id, long index) {
      return false;
    }

    @Override
    public boolean isCaughtUp(long id) {
      return false;
    }
  }
}
