package io.tidemark.statemachine;

import static io.tidemark.api.errors.EtcdError.DOWNGRADE_IN_PROCESS;
import static io.tidemark.api.errors.EtcdError.INVALID_DOWNGRADE_TARGET_VERSION;
import static io.tidemark.api.errors.EtcdError.LEASE_TTL_TOO_LARGE;
import static io.tidemark.api.errors.EtcdError.NOT_CAPABLE;
import static io.tidemark.api.errors.EtcdError.USER_EMPTY;
import static io.tidemark.statemachine.ApplyCorpusCommands.downgrade;
import static io.tidemark.statemachine.ApplyCorpusCommands.grantLease;
import static io.tidemark.statemachine.ApplyCorpusCommands.raiseAlarm;
import static io.tidemark.statemachine.ApplyCorpusCommands.write;
import static io.tidemark.statemachine.testing.TestAuthCommands.enable;
import static io.tidemark.statemachine.testing.TestAuthCommands.grantRole;
import static io.tidemark.statemachine.testing.TestAuthCommands.userAdd;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.logpb.RaiseFeatureLevelRequest;
import io.tidemark.common.log.LogPosition;
import io.tidemark.mvcc.MvccStore;
import io.tidemark.mvcc.model.MvccLimits;
import io.tidemark.statemachine.auth.AuthStore;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.feature.ClusterVersion;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.statemachine.fixtures.TestLevel;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Raising and holding the feature level, on a build that also supports the test level. */
final class FeatureLevelApplyTest {
  private static final SupportedLevels OLD_BUILD =
      new SupportedLevels(List.of(FeatureLevel.BASELINE));
  private static final SupportedLevels NEW_BUILD = TestLevel.addTo(OLD_BUILD);
  private static final Command RAISE =
      Command.of(m ->
          m.setRaiseFeatureLevel(
              RaiseFeatureLevelRequest.newBuilder().setLevel(2).setRelease("99.0")));
  private static final Command HOLD = downgrade(FeatureLevel.BASELINE, true);
  private static final Command CANCEL = downgrade(FeatureLevel.BASELINE, false);
  private static final long TTL_OVER_THE_TEST_LIMIT = 86_401;
  private static final String UNSUPPORTED =
      "the cluster is at feature level 2 (Tidemark 99.0), but this build supports only levels 1"
          + " (Tidemark 0.5) to 1 (Tidemark 0.5); start this member with Tidemark 99.0 or a later"
          + " release that supports level 2";

  private StateMachineFixture fixture = new StateMachineFixture(NEW_BUILD);

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void aRaiseTakesEffectFromTheNextEntry() {
    fixture.advance();
    AppliedEntry applied = fixture.apply(RAISE, grantLease(1, TTL_OVER_THE_TEST_LIMIT));
    assertEquals(List.of("ok", "ok"), outcomes(applied));
    assertTrue(applied.membersChanged());
    assertVersion(2, false);
    assertEquals(
        LEASE_TTL_TOO_LARGE, fixture.applyExpectingError(grantLease(2, TTL_OVER_THE_TEST_LIMIT)));
  }

  @Test
  void onlyTheNextLevelIsAccepted() {
    for (int level : List.of(-1, 0, 1, 3)) {
      assertEquals(
          NOT_CAPABLE,
          fixture.applyExpectingError(
              Command.of(m ->
                  m.setRaiseFeatureLevel(
                      RaiseFeatureLevelRequest.newBuilder().setLevel(level).setRelease("9.9")))));
    }
    assertVersion(1, false);
    assertEquals(List.of("ok", NOT_CAPABLE), outcomes(fixture.apply(RAISE, RAISE)));
    AppliedEntry applied =
        fixture.apply(
            RAISE,
            Command.of(m ->
                m.setRaiseFeatureLevel(
                    RaiseFeatureLevelRequest.newBuilder().setLevel(1).setRelease("0.5"))));
    assertEquals(List.of(NOT_CAPABLE, NOT_CAPABLE), outcomes(applied));
    assertFalse(applied.membersChanged());
    assertVersion(2, false);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDowngradeRejectsALaterRaiseUntilItIsCancelled(boolean inOneEntry) {
    assertEquals(List.of("ok", DOWNGRADE_IN_PROCESS), apply(inOneEntry, HOLD, RAISE));
    assertVersion(1, true);
    assertEquals(List.of("ok", "ok"), apply(inOneEntry, CANCEL, RAISE));
    assertVersion(2, false);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRaiseRejectsALaterDowngradeToTheOldLevel(boolean inOneEntry) {
    assertEquals(List.of("ok", INVALID_DOWNGRADE_TARGET_VERSION), apply(inOneEntry, RAISE, HOLD));
    assertVersion(2, false);
  }

  @Test
  void theLevelAndTheHoldSurviveARestartAndACheckpoint(@TempDir Path directory) {
    fixture.apply(RAISE, downgrade(NEW_BUILD.max(), true));
    assertVersion(2, true);
    ClusterVersion version = fixture.stateMachine().clusterVersion();

    fixture.store().checkpoint(directory.resolve("copy"));
    try (MvccStore copy = MvccStore.open(directory.resolve("copy"), MvccLimits.defaults())) {
      assertEquals(version, load(copy, NEW_BUILD).clusterVersion());
    }
    fixture.reopen();
    assertEquals(version, fixture.stateMachine().clusterVersion());
    assertEquals(
        LEASE_TTL_TOO_LARGE, fixture.applyExpectingError(grantLease(1, TTL_OVER_THE_TEST_LIMIT)));
  }

  @Test
  void anUnsupportedRaiseThrowsAndChangesNothing() {
    useOldBuild();
    fixture.put("a", "1");
    LogPosition applied = fixture.store().applied();
    List<String> state = ApplyCorpus.state(fixture.store());

    assertEquals(
        UNSUPPORTED,
        assertThrows(
                IllegalStateException.class,
                () -> fixture.apply(write("a", "2"), grantLease(1, 1), RAISE))
            .getMessage());

    fixture.reopen();
    assertEquals(applied, fixture.store().applied());
    assertEquals(state, ApplyCorpus.state(fixture.store()));
    assertVersion(1, false);
  }

  @Test
  void anUnsupportedRaiseThatIsRejectedDoesNotThrow() {
    useOldBuild();
    assertEquals(
        List.of(NOT_CAPABLE, "ok", DOWNGRADE_IN_PROCESS),
        outcomes(
            fixture.apply(
                Command.of(m ->
                    m.setRaiseFeatureLevel(
                        RaiseFeatureLevelRequest.newBuilder().setLevel(3).setRelease("100.0"))),
                HOLD,
                RAISE)));
    assertVersion(1, true);
  }

  @Test
  void aStoreAboveTheSupportedLevelsIsRefused() {
    fixture.apply(HOLD);
    assertEquals(
        fixture.stateMachine().clusterVersion(), load(fixture.store(), OLD_BUILD).clusterVersion());
    fixture.apply(CANCEL, RAISE);
    assertEquals(
        UNSUPPORTED,
        assertThrows(IllegalStateException.class, () -> load(fixture.store(), OLD_BUILD))
            .getMessage());
  }

  @Test
  void aStoreBelowTheSupportedLevelsIsRefused() {
    SupportedLevels onlyLevel2 = new SupportedLevels(List.of(NEW_BUILD.max()));
    assertEquals(
        "the cluster is at feature level 1 (Tidemark 0.5), but this build supports only levels 2"
            + " (Tidemark 99.0) to 2 (Tidemark 99.0); start this member with Tidemark 0.5 or a later"
            + " release that supports level 1",
        assertThrows(IllegalStateException.class, () -> load(fixture.store(), onlyLevel2))
            .getMessage());
  }

  @Test
  void aRaiseNeedsNoPermissionAndPassesAlarms() {
    fixture.apply(
        userAdd("root", "h"),
        grantRole("root", "root"),
        enable(),
        raiseAlarm(AlarmType.NOSPACE),
        raiseAlarm(AlarmType.CORRUPT));
    assertEquals(2, fixture.stateMachine().alarms().all().size());
    assertEquals(List.of(USER_EMPTY, "ok"), outcomes(fixture.apply(HOLD, RAISE)));
    assertVersion(2, false);
  }

  private void useOldBuild() {
    fixture.close();
    fixture = new StateMachineFixture(OLD_BUILD);
  }

  private static EntryApplier load(MvccStore store, SupportedLevels build) {
    return StateMachineFixture.newStateMachine(store, new AuthStore(), build);
  }

  private List<Object> apply(boolean inOneEntry, Command first, Command second) {
    return inOneEntry
        ? outcomes(fixture.apply(first, second))
        : List.of(outcomes(fixture.apply(first)).get(0), outcomes(fixture.apply(second)).get(0));
  }

  private static List<Object> outcomes(AppliedEntry applied) {
    return applied.results().stream()
        .<Object>map(
            result -> result instanceof CommandResult.Rejected rejected ? rejected.error() : "ok")
        .toList();
  }

  private void assertVersion(int level, boolean held) {
    ClusterVersion version = fixture.stateMachine().clusterVersion();
    assertEquals(level, version.level().number());
    assertEquals(held, version.downgrade().getEnabled());
  }
}
