package io.tidemark.statemachine;

import static io.tidemark.api.errors.EtcdError.NOT_STANDBY;
import static io.tidemark.api.errors.EtcdError.STANDBY;
import static io.tidemark.api.errors.EtcdError.STANDBY_CHANGED;
import static io.tidemark.statemachine.StandbyCommands.PUT;
import static io.tidemark.statemachine.StandbyCommands.START;
import static io.tidemark.statemachine.StandbyCommands.follow;
import static io.tidemark.statemachine.StandbyCommands.load;
import static io.tidemark.statemachine.StandbyCommands.promote;
import static io.tidemark.statemachine.StandbyCommands.put;
import static io.tidemark.statemachine.StandbyCommands.step;

import com.google.protobuf.ByteString;
import io.tidemark.api.authpb.Role;
import io.tidemark.api.authpb.User;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.tidemark.api.etcdserverpb.AuthRoleAddRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.logpb.StandbyCommand;
import io.tidemark.api.logpb.StandbyCommand.Load;
import io.tidemark.statemachine.command.Command;

/** The scenario from which {@link ApplyCorpusGenerator} records the rules of a standby. */
final class ApplyCorpusStandby {
  private ApplyCorpusStandby() {}

  static void standby(ApplyCorpusSection log) {
    log.reject("an ordinary cluster", NOT_STANDBY, follow(0, put("a", 2, 1)));
    log.accept("start", START, users(5, "first"), leases(7, 0));
    log.reject("a client's write", STANDBY, PUT);
    log.accept("load", load(0, Load.newBuilder().addEvents(put("a", 3, 2)).setNextSourceSub(1)));
    log.accept("finish", load(1, Load.newBuilder().setRevision(4).setCompactRevision(3)));
    log.accept("follow", follow(2, put("b", 5, 1), put("c", 5, 1), put("c", 6, 2)));
    log.reject(
        "out of turn",
        STANDBY_CHANGED,
        follow(2, put("d", 7, 1)),
        follow(3, put("d", 8, 1)),
        users(4, "older"),
        promote(5, 0));
    log.accept(
        "level", users(6, "second"), leases(8, 7), step(StandbyCommand.newBuilder().setCompact(5)));
    log.accept("hide the store", load(3, Load.newBuilder()));
    log.accept(
        "mend",
        load(
            4,
            Load.newBuilder()
                .addStale(put("b", 5, 1).getKv())
                .addStale(put("c", 5, 1).getKv())
                .addEvents(put("d", 9, 1))));
    log.accept("finish", load(5, Load.newBuilder().setRevision(9).setCompactRevision(8)));
    log.accept("hide the store again", load(6, Load.newBuilder()));
    log.reject("a load that may go on", STANDBY_CHANGED, promote(0, 100));
    log.accept("halt", step(StandbyCommand.newBuilder().setHalt("why")));
    log.reject("a halted standby needs force", STANDBY_CHANGED, promote(9, 0));
    log.accept("undo", load(8, Load.newBuilder().addEvents(put("c", 11, 2))));
    log.accept(
        "force", step(promote(0, 100).toMessage().getStandby().toBuilder().setSequence(9)), PUT);
  }

  static void promotion(ApplyCorpusSection log) {
    log.accept("start", START, load(0, Load.newBuilder().setRevision(1).setCompactRevision(-1)));
    log.accept(
        "times of the source",
        StandbyCommands.stamped(follow(1, put("a", 2, 1), put("a", 3, 2)), 3, 3, 1000));
    log.accept(
        "quotas", StandbyCommands.quotas("/a/", "/b/"), StandbyCommands.quotas("/b/c/", "/d/"));
    log.accept("a fence of its own standby", StandbyCommands.fence(AlarmAction.ACTIVATE));
    log.reject(
        "behind the fence", EtcdError.CORRUPT, StandbyCommands.begin(0), follow(2, put("a", 4, 3)));
    log.accept("lift", StandbyCommands.ABORT, StandbyCommands.fence(AlarmAction.DEACTIVATE));
    log.accept("another standby", step(StandbyCommand.newBuilder().setForeignFence(true)));
    log.accept("begin and abort", StandbyCommands.begin(1), StandbyCommands.ABORT);
    log.reject(
        "void",
        STANDBY_CHANGED,
        StandbyCommands.begin(1),
        StandbyCommands.promoteAttempt(3, 2),
        promote(3, 0));
    log.accept("promote", StandbyCommands.begin(3), StandbyCommands.promoteAttempt(3, 4), PUT);
    log.reject("too late", NOT_STANDBY, StandbyCommands.ABORT);
    log.accept("guard", START, step(StandbyCommand.newBuilder().setHalt("replaced")));
    log.reject("no guard", NOT_STANDBY, START);
    log.accept("a fence", StandbyCommands.fence(AlarmAction.ACTIVATE));
    log.reject(
        "users behind the fence",
        EtcdError.CORRUPT,
        Command.of(m -> m.setRoleAdd(AuthRoleAddRequest.newBuilder().setName("r"))));
  }

  private static Command users(long revision, String name) {
    ByteString bytes = ByteString.copyFromUtf8(name);
    return step(
        StandbyCommand.newBuilder()
            .setAuth(
                StandbyCommand.Auth.newBuilder()
                    .setRevision(revision)
                    .addUsers(User.newBuilder().setName(bytes).addRoles(name))
                    .addRoles(Role.newBuilder().setName(bytes))));
  }

  private static Command leases(long granted, long revoked) {
    return step(
        StandbyCommand.newBuilder()
            .setLeases(
                StandbyCommand.Leases.newBuilder()
                    .addGranted(LeaseGrantRequest.newBuilder().setID(granted).setTTL(60))
                    .addRevoked(revoked)));
  }
}
