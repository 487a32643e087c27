package io.tidemark.statemachine.testing;

import io.tidemark.api.authpb.Permission;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.DowngradeInfo;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.logpb.HoldFeatureLevelRequest;
import io.tidemark.api.logpb.RaiseFeatureLevelRequest;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.feature.FeatureLevel;
import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.statemachine.fixtures.TestLevel;
import java.util.List;
import java.util.Random;
import net.jqwik.api.RandomGenerator;

/**
 * Generates random commands of every kind over a few names, so that they often conflict. The output
 * depends only on the given {@link Random}. Must run inside a jqwik session. Not thread-safe.
 */
public final class RandomCommands {
  private static final List<Long> MEMBERS = List.of(5L, -5L, 9L, 10L, 11L);
  private static final List<FeatureLevel> LEVELS =
      TestLevel.addTo(SupportedLevels.IMPLEMENTED).levels();
  private static final List<String> USERS = List.of("root", "u", "v");
  private static final List<String> ROLES = List.of("root", "r", "s");
  private static final List<String> KEYS = List.of("a", "b", "c", "d");
  private static final List<AlarmType> ALARMS = List.of(AlarmType.NOSPACE, AlarmType.CORRUPT);

  private final Random random;
  private final RandomGenerator<Command> clientCommands =
      CommandArbitraries.commands().generator(1_000);

  public RandomCommands(Random random) {
    this.random = random;
  }

  /** Returns a KV or lease command, which {@link ReferenceStateMachine} supports. */
  public Command nextKvOrLeaseCommand() {
    return clientCommands.next(random).value();
  }

  /**
   * Returns a membership, cluster version, user or role command that does not affect KV and lease
   * commands.
   */
  public Command nextMetadataCommand() {
    return switch (random.nextInt(4)) {
      case 0 -> nextMemberChange();
      case 1 ->
          Command.of(m -> m.setPublishMember(member().setName("n" + random.nextInt(3)).build()));
      case 2 -> nextClusterVersionChange();
      default -> nextAuthChange();
    };
  }

  /**
   * Returns an auth or alarm command that may cause other commands to be rejected, or be rejected
   * itself.
   */
  public Command nextAuthOrAlarmCommand() {
    return switch (random.nextInt(8)) {
      case 0 -> TestAuthCommands.enable();
      case 1 -> TestAuthCommands.disable();
      case 2 ->
          Command.of(m ->
              m.setRaiseAlarm(
                  AlarmMember.newBuilder()
                      .setMemberID(pick(MEMBERS))
                      .setAlarm(pick(ALARMS))
                      .build()));
      case 3, 4 ->
          Command.of(m ->
              m.setAlarm(
                  AlarmRequest.newBuilder()
                      .setAction(nextBoolean() ? AlarmAction.DEACTIVATE : AlarmAction.GET)
                      .setMemberID(pick(MEMBERS))
                      .setAlarm(pick(ALARMS))
                      .build()));
      default -> nextKvOrLeaseCommand().withUser(new AuthInfo(pick(USERS), random.nextInt(30)));
    };
  }

  /**
   * Each level is reached once per log. Most raises fail, so the first entries run at the baseline.
   */
  private Command nextClusterVersionChange() {
    FeatureLevel level = LEVELS.get(random.nextInt(LEVELS.size()));
    return random.nextInt(3) == 0
        ? Command.of(m ->
            m.setRaiseFeatureLevel(
                RaiseFeatureLevelRequest.newBuilder()
                    .setLevel(level.number())
                    .setRelease(level.release())))
        : Command.of(m ->
            m.setDowngrade(
                HoldFeatureLevelRequest.newBuilder()
                    .setLevel(level.number())
                    .setDowngrade(DowngradeInfo.newBuilder().setEnabled(nextBoolean()).build())));
  }

  private Command nextMemberChange() {
    long id = pick(MEMBERS);
    boolean strict = nextBoolean();
    return switch (random.nextInt(4)) {
      case 0 ->
          MemberChanges.add(
              member()
                  .setIsLearner(nextBoolean())
                  .addPeerURLs("http://h" + random.nextInt(4))
                  .build(),
              strict,
              1 + random.nextInt(2));
      case 1 -> MemberChanges.remove(id, strict);
      case 2 -> MemberChanges.update(id, List.of("http://h" + random.nextInt(4)));
      default -> MemberChanges.promote(id, strict);
    };
  }

  private Command nextAuthChange() {
    String user = pick(USERS);
    String role = pick(ROLES);
    String key = pick(KEYS);
    String end = nextBoolean() ? "" : pick(KEYS);
    return switch (random.nextInt(12)) {
      case 0, 1 -> TestAuthCommands.userAdd(user, "h" + random.nextInt(3));
      case 2 -> TestAuthCommands.userDelete(user);
      case 3 -> TestAuthCommands.changePassword(user, "h" + random.nextInt(3));
      case 4, 5 -> TestAuthCommands.roleAdd(role);
      case 6 -> TestAuthCommands.roleDelete(role);
      case 7, 8 -> TestAuthCommands.grantRole(user, role);
      case 9 -> TestAuthCommands.revokeRole(user, role);
      case 10 -> TestAuthCommands.revoke(role, key, end);
      default -> TestAuthCommands.grant(role, Permission.Type.READWRITE, key, end);
    };
  }

  private Member.Builder member() {
    return Member.newBuilder().setID(pick(MEMBERS));
  }

  private boolean nextBoolean() {
    return random.nextBoolean();
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
