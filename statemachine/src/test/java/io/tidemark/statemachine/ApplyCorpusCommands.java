package io.tidemark.statemachine;

import static io.tidemark.api.errors.EtcdError.AUTH_FAILED;
import static io.tidemark.api.errors.EtcdError.AUTH_NOT_ENABLED;
import static io.tidemark.api.errors.EtcdError.AUTH_OLD_REVISION;
import static io.tidemark.api.errors.EtcdError.COMPACTED;
import static io.tidemark.api.errors.EtcdError.CORRUPT;
import static io.tidemark.api.errors.EtcdError.DOWNGRADE_IN_PROCESS;
import static io.tidemark.api.errors.EtcdError.DUPLICATE_KEY;
import static io.tidemark.api.errors.EtcdError.EMPTY_KEY;
import static io.tidemark.api.errors.EtcdError.FUTURE_REV;
import static io.tidemark.api.errors.EtcdError.INVALID_AUTH_MGMT;
import static io.tidemark.api.errors.EtcdError.INVALID_DOWNGRADE_TARGET_VERSION;
import static io.tidemark.api.errors.EtcdError.INVALID_SORT_OPTION;
import static io.tidemark.api.errors.EtcdError.KEY_NOT_FOUND;
import static io.tidemark.api.errors.EtcdError.LEADER_CHANGED;
import static io.tidemark.api.errors.EtcdError.LEASE_EXIST;
import static io.tidemark.api.errors.EtcdError.LEASE_NOT_FOUND;
import static io.tidemark.api.errors.EtcdError.LEASE_PROVIDED;
import static io.tidemark.api.errors.EtcdError.LEASE_TTL_TOO_LARGE;
import static io.tidemark.api.errors.EtcdError.MEMBER_EXIST;
import static io.tidemark.api.errors.EtcdError.MEMBER_NOT_ENOUGH_STARTED;
import static io.tidemark.api.errors.EtcdError.MEMBER_NOT_FOUND;
import static io.tidemark.api.errors.EtcdError.MEMBER_NOT_LEARNER;
import static io.tidemark.api.errors.EtcdError.NOT_CAPABLE;
import static io.tidemark.api.errors.EtcdError.NO_SPACE;
import static io.tidemark.api.errors.EtcdError.PEER_URL_EXIST;
import static io.tidemark.api.errors.EtcdError.PERMISSION_DENIED;
import static io.tidemark.api.errors.EtcdError.PERMISSION_NOT_GIVEN;
import static io.tidemark.api.errors.EtcdError.PERMISSION_NOT_GRANTED;
import static io.tidemark.api.errors.EtcdError.READ_REPLICA_NOT_PROMOTABLE;
import static io.tidemark.api.errors.EtcdError.ROLE_ALREADY_EXIST;
import static io.tidemark.api.errors.EtcdError.ROLE_EMPTY;
import static io.tidemark.api.errors.EtcdError.ROLE_NOT_FOUND;
import static io.tidemark.api.errors.EtcdError.ROLE_NOT_GRANTED;
import static io.tidemark.api.errors.EtcdError.ROOT_ROLE_NOT_EXIST;
import static io.tidemark.api.errors.EtcdError.ROOT_USER_NOT_EXIST;
import static io.tidemark.api.errors.EtcdError.TOO_MANY_LEARNERS;
import static io.tidemark.api.errors.EtcdError.USER_ALREADY_EXIST;
import static io.tidemark.api.errors.EtcdError.USER_EMPTY;
import static io.tidemark.api.errors.EtcdError.USER_NOT_FOUND;
import static io.tidemark.api.errors.EtcdError.VALUE_PROVIDED;
import static io.tidemark.statemachine.ApplyCorpusSection.NO_RESULTS;
import static io.tidemark.statemachine.ApplyCorpusSection.OK;
import static io.tidemark.statemachine.testing.TestAuthCommands.changePassword;
import static io.tidemark.statemachine.testing.TestAuthCommands.disable;
import static io.tidemark.statemachine.testing.TestAuthCommands.enable;
import static io.tidemark.statemachine.testing.TestAuthCommands.grant;
import static io.tidemark.statemachine.testing.TestAuthCommands.grantRole;
import static io.tidemark.statemachine.testing.TestAuthCommands.grantWithoutPermission;
import static io.tidemark.statemachine.testing.TestAuthCommands.issueToken;
import static io.tidemark.statemachine.testing.TestAuthCommands.revoke;
import static io.tidemark.statemachine.testing.TestAuthCommands.revokeRole;
import static io.tidemark.statemachine.testing.TestAuthCommands.roleAdd;
import static io.tidemark.statemachine.testing.TestAuthCommands.roleDelete;
import static io.tidemark.statemachine.testing.TestAuthCommands.userAdd;
import static io.tidemark.statemachine.testing.TestAuthCommands.userDelete;
import static io.tidemark.statemachine.testing.TestAuthCommands.userWithoutPassword;
import static io.tidemark.statemachine.testing.TestRequests.OPEN_END;
import static io.tidemark.statemachine.testing.TestRequests.bytes;
import static io.tidemark.statemachine.testing.TestRequests.compact;
import static io.tidemark.statemachine.testing.TestRequests.delete;
import static io.tidemark.statemachine.testing.TestRequests.exists;
import static io.tidemark.statemachine.testing.TestRequests.lastChange;
import static io.tidemark.statemachine.testing.TestRequests.op;
import static io.tidemark.statemachine.testing.TestRequests.put;
import static io.tidemark.statemachine.testing.TestRequests.range;
import static io.tidemark.statemachine.testing.TestRequests.rangeAt;
import static io.tidemark.statemachine.testing.TestRequests.txn;

import io.tidemark.api.authpb.Permission;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.Compare.CompareTarget;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.DowngradeInfo;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.logpb.CheckpointLeasesRequest;
import io.tidemark.api.logpb.ExpireLeaseRequest;
import io.tidemark.api.logpb.HoldFeatureLevelRequest;
import io.tidemark.api.logpb.RaiseFeatureLevelRequest;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.feature.FeatureLevel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** The scenarios from which {@link ApplyCorpusGenerator} records the rules of each command. */
final class ApplyCorpusCommands {
  static final Map<String, Consumer<ApplyCorpusSection>> SECTIONS =
      Map.of(
          "keys", ApplyCorpusCommands::keys,
          "transactions", ApplyCorpusCommands::transactions,
          "leases", ApplyCorpusCommands::leases,
          "members", ApplyCorpusCommands::members,
          "alarms", ApplyCorpusCommands::alarms,
          "auth", ApplyCorpusCommands::auth,
          "quotas", ApplyCorpusQuotas::quotas,
          "standby", ApplyCorpusStandby::standby,
          "promotion", ApplyCorpusStandby::promotion,
          "cluster-version", ApplyCorpusCommands::clusterVersion);

  private ApplyCorpusCommands() {}

  private static void keys(ApplyCorpusSection log) {
    log.accept(
        "create keys", write("a", "1"), write("b", ""), write("c", "3"), write("\u00ff", "4"));
    log.accept("overwrite twice in one entry", write("a", "2"), write("a", "3"));
    log.accept(
        "prev_kv of an existing and a new key",
        write(key("a").setPrevKv(true)),
        write(key("d").setPrevKv(true)));
    log.accept(
        "ignore_value, ignore_lease",
        write(key("c").setIgnoreValue(true)),
        write(key("c").setIgnoreLease(true)));
    log.reject("empty key", EMPTY_KEY, write("", "v"), remove(delete("", "z")));
    log.reject(
        "ignore_value with a value",
        VALUE_PROVIDED,
        write(key("a").setIgnoreValue(true).setValue(bytes("v"))));
    log.reject(
        "ignore_lease with a lease",
        LEASE_PROVIDED,
        write(key("a").setIgnoreLease(true).setLease(1)));
    log.reject(
        "ignore a missing key",
        KEY_NOT_FOUND,
        write(key("x").setIgnoreValue(true)),
        write(key("x").setIgnoreLease(true)));
    log.reject(
        "the lease is checked before the key",
        LEASE_NOT_FOUND,
        write(key("x").setIgnoreValue(true).setLease(1)));
    log.accept("delete nothing", remove(delete("x")), remove(delete("z", "a")));
    log.accept("delete and create again", remove(delete("a")), write("a", "5"));
    log.accept(
        "delete a range with prev_kv",
        remove(delete("b", "d").toBuilder().setPrevKv(true).build()));
    log.accept("compact", compaction(4));
    log.reject("compact again", COMPACTED, compaction(4), autoCompaction(3));
    log.reject("compact the future", FUTURE_REV, compaction(100), autoCompaction(100));
    log.reject(
        "read below the compact revision",
        COMPACTED,
        transaction(op(rangeAt("a", 3))),
        transaction(op(rangeAt("a", -1))));
    log.reject("read the future", FUTURE_REV, transaction(op(rangeAt("a", 100))));
    log.accept("read the compact revision", transaction(op(rangeAt("a", 4))));
    log.accept("auto-compact at a tombstone", autoCompaction(12));
    log.accept(
        "delete from a key on, then all",
        remove(delete("d", OPEN_END)),
        remove(delete("\0", OPEN_END)));
    log.entry("an entry without commands", List.of(NO_RESULTS));
  }

  private static void transactions(ApplyCorpusSection log) {
    log.accept(
        "keys whose order differs by target",
        grantLease(2, 60),
        write("c", "2"),
        write("a", "2"),
        write("d", "1"),
        write("c", "3"),
        write(key("b").setLease(2)),
        write("a", "2"));
    for (CompareTarget target :
        List.of(
            CompareTarget.VERSION,
            CompareTarget.CREATE,
            CompareTarget.MOD,
            CompareTarget.VALUE,
            CompareTarget.LEASE)) {
      List<RequestOp> compares = new ArrayList<>();
      for (int result = 0; result <= 4; result++) { // the last is unknown
        for (String key : List.of("a", "b", "c", "d", "x")) {
          compares.add(
              op(
                  TxnRequest.newBuilder()
                      .addCompare(compare(target).setResultValue(result).setKey(bytes(key)))
                      .build()));
        }
      }
      log.accept("each comparison of " + target + " with the same operand", transaction(compares));
    }
    for (String end : List.of("b", "z")) {
      Compare.Builder compare =
          compare(CompareTarget.VERSION).setKey(bytes("a")).setRangeEnd(bytes(end));
      log.accept(
          "compare the range up to " + end,
          Command.txn(
              txn(List.of(compare.build()), List.of(op(range("a"))), List.of(op(range("b"))))));
    }
    for (int target = 0; target <= 4; target++) {
      List<RequestOp> ranges = new ArrayList<>();
      for (int order = 0; order <= 2; order++) {
        ranges.add(op(all().setSortTargetValue(target).setSortOrderValue(order).build()));
        ranges.add(
            op(all().setSortTargetValue(target).setSortOrderValue(order).setLimit(2).build()));
      }
      log.accept(
          "each order by "
              + RangeRequest.SortTarget.forNumber(target)
              + ", with and without a limit",
          transaction(ranges));
    }
    log.accept(
        "filters",
        transaction(op(all().setMinModRevision(5).build())),
        transaction(op(all().setMaxModRevision(6).setLimit(1).build())),
        transaction(op(all().setMinCreateRevision(3).setMaxCreateRevision(4).build())));
    log.accept(
        "keys_only, count_only, a past revision",
        transaction(op(all().setKeysOnly(true).build())),
        transaction(op(all().setCountOnly(true).build())),
        transaction(op(all().setRevision(4).build())));
    TxnRequest nested =
        txn(
            List.of(exists("e")),
            List.of(op(put("f", "then"))),
            List.of(op(put("f", "else")), op(txn(op(all().build())))));
    log.accept(
        "nested compares see the old state, and ranges the new",
        transaction(op(put("e", "1")), op(delete("d")), op(nested)));
    log.accept("overlapping deletes", transaction(op(delete("e", "g")), op(delete("f"))));
    log.accept(
        "a put after an open-ended delete",
        transaction(op(delete("c", OPEN_END)), op(put("c", "4"))));
    log.accept("no operations", transaction());
    List<RequestOp> lastChanges = new ArrayList<>();
    for (String key : List.of("a", "d", "x")) {
      for (long revision : List.of(0L, 7L, 8L)) {
        lastChanges.add(op(txn(List.of(lastChange(key, revision)), List.of(), List.of())));
      }
    }
    log.accept(
        "the last change of a key that exists, was deleted, or never existed",
        transaction(lastChanges));
    log.reject(
        "duplicate keys",
        DUPLICATE_KEY,
        transaction(op(put("a", "")), op(txn(op(put("a", ""))))),
        transaction(op(delete("a", "c")), op(put("b", ""))));
    log.reject(
        "empty keys",
        EMPTY_KEY,
        transaction(op(range(""))),
        Command.txn(txn(List.of(exists("")), List.of(), List.of())),
        Command.txn(txn(List.of(), List.of(), List.of(op(put("", ""))))));
    log.reject(
        "unknown sort options",
        INVALID_SORT_OPTION,
        transaction(op(all().setSortOrderValue(3).build())),
        transaction(op(all().setSortTargetValue(5).build())));
    log.reject(
        "an unset operation; ignore_value of a deleted key",
        KEY_NOT_FOUND,
        transaction(RequestOp.getDefaultInstance()),
        transaction(op(delete("a", OPEN_END)), op(key("a").setIgnoreValue(true).build())));
    log.reject(
        "a failing step discards the earlier ones",
        LEASE_NOT_FOUND,
        transaction(op(put("g", "")), op(key("h").setLease(9).build())));
  }

  private static void leases(ApplyCorpusSection log) {
    long maxTtl = log.limits().maxLeaseTtlSeconds();
    log.accept(
        "grant; the TTL is at least 1", grantLease(1, 10), grantLease(-2, 10), grantLease(3, 0));
    log.accept("TTL at the limit", grantLease(4, maxTtl));
    log.reject("TTL over the limit", LEASE_TTL_TOO_LARGE, grantLease(5, maxTtl + 1));
    log.reject("grant an existing ID", LEASE_EXIST, grantLease(1, 10));
    log.reject(
        "grant ID 0; revoke an unknown ID", LEASE_NOT_FOUND, grantLease(0, 10), revokeLease(9));
    log.accept(
        "attach keys",
        attach("a", 1),
        attach("b", 1),
        attach("c", 1),
        attach("d", -2),
        attach("e", 4));
    log.accept(
        "move, detach, keep the lease",
        attach("b", -2),
        attach("c", 0),
        write(key("d").setIgnoreLease(true)));
    long granted = log.grantIndex(1);
    log.accept(
        "checkpoint a known and an unknown lease",
        checkpoint(4, log.grantIndex(4), 7_000),
        checkpoint(9, granted, 1_000));
    log.accept("the checkpoint of an earlier lease is ignored", checkpoint(4, granted - 1, 900));
    log.accept("set and remove a checkpoint", checkpoint(1, granted, 1), checkpoint(1, granted, 0));
    log.reject(
        "commands of another term",
        LEADER_CHANGED,
        Command.of(m ->
            m.setCheckpointLeases(
                CheckpointLeasesRequest.newBuilder()
                    .setTerm(2)
                    .addAllCheckpoints(List.of())
                    .build())),
        Command.of(m ->
            m.setExpireLease(
                ExpireLeaseRequest.newBuilder()
                    .setTerm(2)
                    .setId(1)
                    .setGrantIndex(granted)
                    .build())));
    log.reject(
        "expire an earlier or an unknown lease",
        LEASE_NOT_FOUND,
        expire(1, granted - 1),
        expire(9, granted));
    log.accept("expire", expire(1, granted));
    log.accept("revoke with and without keys", revokeLease(-2), revokeLease(3));
    log.accept(
        "grant, attach and revoke in one entry", grantLease(1, 5), attach("f", 1), revokeLease(1));
  }

  private static void members(ApplyCorpusSection log) {
    log.accept("publish", publish(-5));
    log.accept("publish the same again", publish(-5));
    log.reject(
        "unknown member",
        MEMBER_NOT_FOUND,
        publish(9),
        change(MemberChanges.remove(9, true)),
        update(9, "x"),
        change(MemberChanges.promote(9, true)));
    log.accept("add a learner", add(6, "c", true));
    log.reject("add a second learner", TOO_MANY_LEARNERS, add(7, "d", true));
    log.reject("add an existing ID", MEMBER_EXIST, add(6, "d", false));
    log.reject("URL in use", PEER_URL_EXIST, add(7, "c", false), update(5, "c"));
    log.reject("promote a voter", MEMBER_NOT_LEARNER, change(MemberChanges.promote(5, true)));
    log.accept("update, promote", update(6, "d"), change(MemberChanges.promote(6, true)));
    log.accept("add a voter", publish(6), add(7, "e", false));
    log.accept("remove", change(MemberChanges.remove(7, true)));
    log.reject("add a removed ID", MEMBER_NOT_FOUND, add(7, "e", true));
    log.accept(
        "remove without the strict check",
        change(MemberChanges.remove(6, false)),
        change(MemberChanges.remove(-5, false)));
    log.reject(
        "remove the last voter", MEMBER_NOT_ENOUGH_STARTED, change(MemberChanges.remove(5, false)));
    Command addReadReplica =
        change(
            MemberChanges.addReadReplica(
                Member.newBuilder().setID(10).addPeerURLs("http://r").build()));
    log.accept("add a read replica and a learner", addReadReplica, add(11, "l", true));
    log.reject("add the read replica again", MEMBER_EXIST, addReadReplica);
    log.reject(
        "promote a read replica",
        READ_REPLICA_NOT_PROMOTABLE,
        change(MemberChanges.promote(10, false)));
    log.accept("remove a read replica", change(MemberChanges.remove(10, true)));
  }

  private static void alarms(ApplyCorpusSection log) {
    log.accept(
        "keys and leases", write("a", "1"), write("b", "1"), grantLease(1, 1), grantLease(2, 1));
    log.accept("raise NOSPACE twice", raiseAlarm(AlarmType.NOSPACE), raiseAlarm(AlarmType.NOSPACE));
    log.reject(
        "NOSPACE forbids growth, even in the other branch",
        NO_SPACE,
        write("c", ""),
        grantLease(3, 1),
        Command.txn(txn(List.of(), List.of(), List.of(op(txn(op(put("c", ""))))))));
    log.accept(
        "NOSPACE allows the rest",
        remove(delete("a")),
        transaction(op(delete("b"))),
        compaction(2),
        autoCompaction(3),
        revokeLease(2));
    log.accept(
        "activate CORRUPT and NONE",
        alarm(AlarmAction.ACTIVATE, AlarmType.CORRUPT),
        alarm(AlarmAction.ACTIVATE, AlarmType.NONE));
    log.accept(
        "list all, and one type",
        alarm(AlarmAction.GET, AlarmType.NONE),
        alarm(AlarmAction.GET, AlarmType.CORRUPT));
    log.reject(
        "CORRUPT forbids every change of keys",
        CORRUPT,
        write("c", ""),
        remove(delete("a")),
        transaction(),
        compaction(4),
        autoCompaction(4),
        grantLease(3, 1),
        revokeLease(1),
        expire(1, 0),
        as("u", 1, write("c", "")));
    log.accept(
        "CORRUPT allows the rest",
        checkpoint(1, 0, 0),
        publish(5),
        update(5, "c"),
        roleAdd("r"),
        downgrade(log.level(), false));
    log.accept(
        "deactivate twice",
        alarm(AlarmAction.DEACTIVATE, AlarmType.CORRUPT),
        alarm(AlarmAction.DEACTIVATE, AlarmType.CORRUPT));
    log.entry(
        "an alarm takes effect within its entry",
        List.of(OK, OK, OK, NO_SPACE),
        alarm(AlarmAction.DEACTIVATE, AlarmType.NOSPACE),
        write("c", ""),
        raiseAlarm(AlarmType.NOSPACE),
        write("c", ""));
  }

  private static void auth(ApplyCorpusSection log) {
    log.reject("a token without auth", AUTH_NOT_ENABLED, issueToken("root", "t", 1));
    log.reject("enable without the root user", ROOT_USER_NOT_EXIST, enable());
    log.accept(
        "add users and roles",
        userAdd("root", "h"),
        userAdd("u", "h"),
        userWithoutPassword("v"),
        roleAdd("s"),
        roleAdd("r"));
    log.reject("enable without the root role", ROOT_ROLE_NOT_EXIST, enable());
    log.entry(
        "empty and existing names",
        List.of(USER_EMPTY, USER_ALREADY_EXIST, ROLE_EMPTY, ROLE_ALREADY_EXIST),
        userAdd("", "h"),
        userAdd("u", "h"),
        roleAdd(""),
        roleAdd("r"));
    log.reject(
        "a hash that is not Base64",
        AUTH_FAILED,
        Command.of(m ->
            m.setUserAdd(
                AuthUserAddRequest.newBuilder().setName("w").setHashedPassword("!").build())));
    log.reject(
        "unknown user",
        USER_NOT_FOUND,
        userDelete("x"),
        changePassword("x", "h"),
        grantRole("x", "r"),
        revokeRole("x", "r"));
    log.reject(
        "unknown role",
        ROLE_NOT_FOUND,
        roleDelete("x"),
        grantRole("u", "x"),
        grant("x", Permission.Type.READ, "a", ""),
        revoke("x", "a", ""));
    log.entry(
        "invalid grants and revocations",
        List.of(PERMISSION_NOT_GIVEN, INVALID_AUTH_MGMT, PERMISSION_NOT_GRANTED, ROLE_NOT_GRANTED),
        grantWithoutPermission("r"),
        grant("r", Permission.Type.READ, "b", "a"),
        revoke("r", "a", ""),
        revokeRole("u", "r"));
    log.accept(
        "grant roles, one twice",
        grantRole("root", "root"),
        grantRole("u", "s"),
        grantRole("u", "r"),
        grantRole("u", "r"),
        grantRole("v", "s"));
    log.accept(
        "grant permissions, and replace one",
        grant("r", Permission.Type.WRITE, "w", ""),
        grant("r", Permission.Type.READ, "a", "c"),
        grant("r", Permission.Type.READWRITE, "a", "c"),
        grant("s", Permission.Type.READWRITE, "c", "e"),
        grant("s", Permission.Type.READ, "r", ""));
    log.accept("change passwords", changePassword("u", "i"), changePassword("v", "i"));
    log.accept(
        "disable while disabled; enable", grantLease(1, 1), attach("z", 1), disable(), enable());
    long now = log.authRevision();
    log.accept("issue a token", issueToken("u", "t", now));
    log.reject(
        "a token without a password",
        AUTH_FAILED,
        issueToken("v", "t", now),
        issueToken("x", "t", now));
    log.reject(
        "another auth revision",
        AUTH_OLD_REVISION,
        issueToken("u", "t", now - 1),
        as("u", now - 1, write("a", "")),
        as("u", now + 1, transaction(op(range("a")))));
    log.reject(
        "anonymous",
        USER_EMPTY,
        write("a", ""),
        remove(delete("a")),
        transaction(),
        compaction(1),
        grantLease(2, 1),
        revokeLease(1),
        enable(),
        disable(),
        alarm(AlarmAction.ACTIVATE, AlarmType.NOSPACE),
        downgrade(log.level(), true));
    log.accept("the leader has authorized a membership change", update(5, "c"));
    log.accept(
        "permitted",
        as("u", now, write("w", "")),
        as("u", now + 1, write("a", "")),
        as("u", now, transaction(op(range("r")), op(range("a", "e")))),
        as("u", now, remove(delete("b", "d"))),
        as("u", now, grantLease(2, 1)),
        as("u", now, revokeLease(2)));
    log.reject(
        "no permission on a key",
        PERMISSION_DENIED,
        as("x", now, write("a", "")),
        as("u", now, write("r", "")),
        as("u", now, write(key("w").setPrevKv(true))),
        as("u", now, remove(delete("a", "f"))),
        as("u", now, Command.txn(txn(List.of(exists("w")), List.of(), List.of()))),
        as("u", now, Command.txn(txn(List.of(), List.of(), List.of(op(txn(op(range("w")))))))));
    log.reject(
        "no permission on the keys of a lease",
        PERMISSION_DENIED,
        as("u", now, attach("a", 1)),
        as("u", now, revokeLease(1)));
    log.reject(
        "not root", PERMISSION_DENIED, as("u", now, compaction(1)), as("u", now, roleAdd("t")));
    log.reject(
        "root is protected",
        INVALID_AUTH_MGMT,
        as("root", now, userDelete("root")),
        as("root", now, roleDelete("root")),
        as("root", now, revokeRole("root", "root")));
    log.accept(
        "no permission needed",
        checkpoint(1, 0, 0),
        expire(1, log.grantIndex(1)),
        autoCompaction(2),
        publish(5),
        raiseAlarm(AlarmType.NOSPACE),
        alarm(AlarmAction.GET, AlarmType.NONE));
    log.accept(
        "root may use an old revision for administration",
        as("root", now, revoke("r", "w", "")),
        as("root", now, revokeRole("u", "r")),
        as("root", now, roleDelete("s")),
        as("root", now, userDelete("v")),
        as("root", now, enable()));
    log.accept("disable", as("root", now, disable()), remove(delete("a")));
  }

  /** A successful raise is at the start of each section of the next level. */
  private static void clusterVersion(ApplyCorpusSection log) {
    int level = log.level().number();
    log.reject(
        "raise to the same, a lower and a skipped level",
        NOT_CAPABLE,
        Command.of(m ->
            m.setRaiseFeatureLevel(
                RaiseFeatureLevelRequest.newBuilder().setLevel(level).setRelease("9.9"))),
        Command.of(m ->
            m.setRaiseFeatureLevel(
                RaiseFeatureLevelRequest.newBuilder().setLevel(level - 1).setRelease("9.9"))),
        Command.of(m ->
            m.setRaiseFeatureLevel(
                RaiseFeatureLevelRequest.newBuilder().setLevel(level + 2).setRelease("9.9"))));
    log.reject(
        "a downgrade that was validated at another level",
        INVALID_DOWNGRADE_TARGET_VERSION,
        Command.of(m ->
            m.setDowngrade(
                HoldFeatureLevelRequest.newBuilder()
                    .setLevel(level + 1)
                    .setDowngrade(DowngradeInfo.newBuilder().setEnabled(true).build()))));
    log.accept("enable a downgrade", downgrade(log.level(), true));
    log.reject(
        "raise during a downgrade",
        DOWNGRADE_IN_PROCESS,
        Command.of(m ->
            m.setRaiseFeatureLevel(
                RaiseFeatureLevelRequest.newBuilder().setLevel(level + 1).setRelease("9.9"))));
    log.accept(
        "cancel at any level; enable twice",
        Command.of(m ->
            m.setDowngrade(
                HoldFeatureLevelRequest.newBuilder()
                    .setLevel(level + 1)
                    .setDowngrade(DowngradeInfo.getDefaultInstance()))),
        downgrade(log.level(), true),
        downgrade(log.level(), true));
  }

  private static Compare.Builder compare(CompareTarget target) {
    Compare.Builder compare = Compare.newBuilder().setTarget(target);
    return switch (target) {
      case VERSION -> compare.setVersion(2);
      case CREATE -> compare.setCreateRevision(2);
      case MOD -> compare.setModRevision(5);
      case LEASE -> compare.setLease(2);
      case VALUE, UNRECOGNIZED -> compare.setValue(bytes("2"));
    };
  }

  private static RangeRequest.Builder all() {
    return range("a", "z").toBuilder();
  }

  private static Command as(String user, long authRevision, Command command) {
    return command.withUser(new AuthInfo(user, authRevision));
  }

  private static Command publish(long id) {
    return Command.of(m ->
        m.setPublishMember(
            Member.newBuilder()
                .setID(id)
                .setName("m" + id)
                .addClientURLs("http://m" + id)
                .build()));
  }

  private static Command add(long id, String host, boolean learner) {
    return change(
        MemberChanges.add(
            Member.newBuilder()
                .setID(id)
                .addPeerURLs("http://" + host)
                .setIsLearner(learner)
                .build(),
            true,
            1));
  }

  private static Command update(long id, String host) {
    return change(MemberChanges.update(id, List.of("http://" + host)));
  }

  private static Command change(Command change) {
    return change;
  }

  private static Command compaction(long revision) {
    return Command.of(m -> m.setCompact(compact(revision)));
  }

  private static Command autoCompaction(long revision) {
    return Command.of(m -> m.setAutoCompact(compact(revision)));
  }

  private static Command alarm(AlarmAction action, AlarmType type) {
    return Command.of(m ->
        m.setAlarm(
            AlarmRequest.newBuilder().setAction(action).setMemberID(5).setAlarm(type).build()));
  }

  static Command raiseAlarm(AlarmType type) {
    return Command.of(
        m -> m.setRaiseAlarm(AlarmMember.newBuilder().setMemberID(5).setAlarm(type).build()));
  }

  static Command downgrade(FeatureLevel level, boolean enabled) {
    return Command.of(m ->
        m.setDowngrade(
            HoldFeatureLevelRequest.newBuilder()
                .setLevel(level.number())
                .setDowngrade(
                    DowngradeInfo.newBuilder()
                        .setEnabled(enabled)
                        .setTargetVersion(enabled ? level.release() : "")
                        .build())));
  }

  static PutRequest.Builder key(String key) {
    return PutRequest.newBuilder().setKey(bytes(key));
  }

  static Command write(PutRequest.Builder request) {
    return Command.put(request.build());
  }

  static Command write(String key, String value) {
    return Command.put(put(key, value));
  }

  static Command attach(String key, long lease) {
    return write(key(key).setLease(lease));
  }

  static Command remove(DeleteRangeRequest request) {
    return Command.deleteRange(request);
  }

  static Command transaction(RequestOp... operations) {
    return transaction(List.of(operations));
  }

  static Command transaction(List<RequestOp> operations) {
    return Command.txn(txn(List.of(), operations, List.of()));
  }

  static Command grantLease(long id, long ttlSeconds) {
    return Command.of(
        m -> m.setLeaseGrant(LeaseGrantRequest.newBuilder().setID(id).setTTL(ttlSeconds).build()));
  }

  static Command revokeLease(long id) {
    return Command.of(m -> m.setLeaseRevoke(LeaseRevokeRequest.newBuilder().setID(id).build()));
  }

  static Command checkpoint(long id, long grantIndex, long millis) {
    return Command.of(m ->
        m.setCheckpointLeases(
            CheckpointLeasesRequest.newBuilder()
                .setTerm(1)
                .addAllCheckpoints(
                    List.of(
                        CheckpointLeasesRequest.Checkpoint.newBuilder()
                            .setId(id)
                            .setGrantIndex(grantIndex)
                            .setMillis(millis)
                            .build()))
                .build()));
  }

  static Command expire(long id, long grantIndex) {
    return Command.of(m ->
        m.setExpireLease(
            ExpireLeaseRequest.newBuilder()
                .setTerm(1)
                .setId(id)
                .setGrantIndex(grantIndex)
                .build()));
  }
}
