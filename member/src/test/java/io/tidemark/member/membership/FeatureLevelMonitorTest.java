package io.tidemark.member.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.etcdserverpb.DowngradeInfo;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.logpb.RaiseFeatureLevelRequest;
import io.tidemark.api.tidemarkpb.MemberStatus;
import io.tidemark.api.tidemarkpb.MemberView;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.feature.ClusterVersion;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.statemachine.fixtures.TestLevel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class FeatureLevelMonitorTest {
  private static final SupportedLevels LEVELS =
      TestLevel.addTo(new SupportedLevels(List.of(FeatureLevel.BASELINE)));
  private static final List<Command> RAISE =
      List.of(
          Command.of(m ->
              m.setRaiseFeatureLevel(
                  RaiseFeatureLevelRequest.newBuilder().setLevel(2).setRelease("99.0"))));
  private static final MemberView OLD = member(1);
  private static final MemberView NEW = member(2);

  private final List<CompletableFuture<List<MemberView>>> statusRequests = new ArrayList<>();
  private final List<Command> proposed = new ArrayList<>();
  private final CompletableFuture<String> proposalResult = new CompletableFuture<>();
  private boolean isLeader = true;
  private ClusterVersion version = version(LEVELS.min(), false);

  private final FeatureLevelMonitor monitor =
      new FeatureLevelMonitor(
          LEVELS,
          new FeatureLevelMonitor.Dependencies(
              () -> isLeader,
              () -> version,
              () -> {
                CompletableFuture<List<MemberView>> request = new CompletableFuture<>();
                statusRequests.add(request);
                return request;
              },
              command -> {
                proposed.add(command);
                return proposalResult;
              },
              Runnable::run));

  @Test
  void raisesByOneLevelOnceNoMemberIsOld() {
    assertEquals(List.of(), check(NEW, NEW, OLD));
    assertEquals(RAISE, check(NEW, NEW, member(3)));
  }

  @Test
  void waitsForASilentMemberEvenIfItWasNewBefore() {
    assertEquals(List.of(), check(NEW, OLD, NEW));
    assertEquals(List.of(), check(NEW, NEW, NEW.toBuilder().clearStatus().build()));
    assertEquals(List.of(), check());
    assertEquals(RAISE, check(NEW, NEW, NEW));
  }

  @Test
  void waitsForALearner() {
    Member learner = Member.newBuilder().setIsLearner(true).build();
    assertEquals(List.of(), check(NEW, OLD.toBuilder().setMember(learner).build()));
    assertEquals(RAISE, check(NEW, NEW.toBuilder().setMember(learner).build()));
  }

  @Test
  void sendsNothingWhileTheLevelIsHeld() {
    version = version(LEVELS.min(), true);
    assertTickSendsNothing();
    version = version(LEVELS.min(), false);
    assertEquals(RAISE, check(NEW));
  }

  @Test
  void sendsNothingOnAFollower() {
    isLeader = false;
    assertTickSendsNothing();
    isLeader = true;
    assertEquals(RAISE, check(NEW));
  }

  @Test
  void sendsNothingAtTheHighestLevel() {
    version = version(LEVELS.max(), false);
    assertTickSendsNothing();
  }

  @Test
  void hasOneCheckInFlightAndRetriesAProposalWithoutEffect() {
    monitor.tick();
    assertTickSendsNothing();
    statusRequests.get(0).complete(List.of(NEW));
    assertEquals(RAISE, proposed);
    proposed.clear();
    assertTickSendsNothing();
    proposalResult.complete("timed out");
    assertEquals(RAISE, check(NEW));
  }

  @Test
  void aRequestedCheckFollowsTheOneInFlightAndEndsWithItsProposal() {
    monitor.tick();
    CompletableFuture<Void> requested = monitor.check();
    assertSame(requested, monitor.check());
    assertEquals(1, statusRequests.size());

    statusRequests.get(0).complete(List.of(NEW, OLD));
    statusRequests.get(1).complete(List.of(NEW, NEW));
    assertEquals(RAISE, proposed);
    assertFalse(requested.isDone());

    proposalResult.complete("applied");
    assertTrue(requested.isDone());
    assertEquals(2, statusRequests.size());
  }

  /** Runs a check in which the members respond as given, and returns all proposals so far. */
  private List<Command> check(MemberView... members) {
    int before = statusRequests.size();
    monitor.tick();
    assertEquals(before + 1, statusRequests.size());
    statusRequests.get(before).complete(List.of(members));
    return proposed;
  }

  private void assertTickSendsNothing() {
    int before = statusRequests.size();
    monitor.tick();
    assertEquals(before, statusRequests.size());
    assertEquals(List.of(), proposed);
  }

  private static ClusterVersion version(FeatureLevel level, boolean held) {
    return new ClusterVersion(level, DowngradeInfo.newBuilder().setEnabled(held).build());
  }

  private static MemberView member(int maxLevel) {
    return MemberView.newBuilder()
        .setStatus(MemberStatus.newBuilder().setMinFeatureLevel(1).setMaxFeatureLevel(maxLevel))
        .build();
  }
}
