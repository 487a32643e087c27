package io.tidemark.statemachine.command;

import com.google.protobuf.Message;
import io.tidemark.api.logpb.AddMemberRequest;
import io.tidemark.api.logpb.AuthenticatedUser;
import io.tidemark.api.logpb.ChangeMemberRequest;
import io.tidemark.api.logpb.CheckpointLeasesRequest;
import io.tidemark.api.logpb.ExpireLeaseRequest;
import io.tidemark.api.logpb.HoldFeatureLevelRequest;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.api.logpb.IssueTokenRequest;
import io.tidemark.statemachine.auth.AuthChange;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.cluster.MemberChange;
import io.tidemark.statemachine.lease.LeaseCheckpoints;
import io.tidemark.statemachine.lease.LeaseExpiry;
import java.util.List;

/** The inverse of {@link Command#toMessage}. Stateless. */
final class CommandReader {
  private CommandReader() {}

  /**
   * Returns the command of a message.
   *
   * @throws EntryFormatException if this build does not know its kind or one of its fields
   */
  static Command read(InternalRaftRequest message) {
    Command command = readKind(known(message));
    if (!message.hasUser()) {
      return command;
    }
    AuthenticatedUser user = known(message.getUser());
    return new Command.Authenticated(new AuthInfo(user.getName(), user.getAuthRevision()), command);
  }

  private static Command readKind(InternalRaftRequest m) {
    return switch (m.getKindCase()) {
      case PUT -> new Command.Put(m.getPut());
      case DELETE_RANGE -> new Command.DeleteRange(m.getDeleteRange());
      case TXN -> new Command.Txn(m.getTxn());
      case COMPACT -> new Command.Compact(m.getCompact());
      case AUTO_COMPACT -> new Command.AutoCompact(m.getAutoCompact());
      case LEASE_GRANT -> new Command.LeaseGrant(m.getLeaseGrant());
      case LEASE_REVOKE -> new Command.LeaseRevoke(m.getLeaseRevoke());
      case CHECKPOINT_LEASES -> checkpoints(known(m.getCheckpointLeases()));
      case EXPIRE_LEASE -> expiry(known(m.getExpireLease()));
      case ALARM -> new Command.Alarm(m.getAlarm());
      case RAISE_ALARM -> new Command.RaiseAlarm(m.getRaiseAlarm());
      case DOWNGRADE -> downgrade(known(m.getDowngrade()));
      case RAISE_FEATURE_LEVEL -> Command.RaiseFeatureLevel.of(known(m.getRaiseFeatureLevel()));
      case PUBLISH_MEMBER -> new Command.PublishMember(m.getPublishMember());
      case MEMBER_ADD -> new Command.ChangeMembers(addition(known(m.getMemberAdd())));
      case MEMBER_REMOVE -> {
        ChangeMemberRequest removal = known(m.getMemberRemove());
        yield new Command.ChangeMembers(
            new MemberChange.Remove(removal.getId(), removal.getStrict()));
      }
      case MEMBER_PROMOTE -> {
        ChangeMemberRequest promotion = known(m.getMemberPromote());
        yield new Command.ChangeMembers(
            new MemberChange.Promote(promotion.getId(), promotion.getStrict()));
      }
      case MEMBER_UPDATE ->
          new Command.ChangeMembers(
              new MemberChange.Update(
                  m.getMemberUpdate().getID(), m.getMemberUpdate().getPeerURLsList()));
      case AUTH_ENABLE -> new Command.Auth(new AuthChange.Enable());
      case AUTH_DISABLE -> new Command.Auth(new AuthChange.Disable());
      case USER_ADD -> new Command.Auth(new AuthChange.UserAdd(m.getUserAdd()));
      case USER_CHANGE_PASSWORD ->
          new Command.Auth(new AuthChange.UserChangePassword(m.getUserChangePassword()));
      case USER_DELETE -> new Command.Auth(new AuthChange.UserDelete(m.getUserDelete()));
      case USER_GRANT_ROLE -> new Command.Auth(new AuthChange.UserGrantRole(m.getUserGrantRole()));
      case USER_REVOKE_ROLE ->
          new Command.Auth(new AuthChange.UserRevokeRole(m.getUserRevokeRole()));
      case ROLE_ADD -> new Command.Auth(new AuthChange.RoleAdd(m.getRoleAdd()));
      case ROLE_DELETE -> new Command.Auth(new AuthChange.RoleDelete(m.getRoleDelete()));
      case ROLE_GRANT_PERMISSION ->
          new Command.Auth(new AuthChange.RoleGrantPermission(m.getRoleGrantPermission()));
      case ROLE_REVOKE_PERMISSION ->
          new Command.Auth(new AuthChange.RoleRevokePermission(m.getRoleRevokePermission()));
      case ISSUE_TOKEN -> token(known(m.getIssueToken()));
      case KIND_NOT_SET -> throw new EntryFormatException("a command has no kind");
    };
  }

  /**
   * Returns a message of {@code log.proto} if it has no unknown field. The requests of clients may
   * have some, which every member ignores.
   */
  static <M extends Message> M known(M message) {
    if (message.getUnknownFields().getSerializedSize() > 0) {
      throw new EntryFormatException(
          "%s has the fields %s, which this build does not know"
              .formatted(
                  message.getDescriptorForType().getName(),
                  message.getUnknownFields().asMap().keySet()));
    }
    return message;
  }

  private static Command checkpoints(CheckpointLeasesRequest request) {
    List<LeaseCheckpoints.Checkpoint> checkpoints =
        request.getCheckpointsList().stream()
            .map(CommandReader::known)
            .map(each ->
                new LeaseCheckpoints.Checkpoint(
                    each.getId(), each.getGrantIndex(), each.getMillis()))
            .toList();
    return new Command.CheckpointLeases(new LeaseCheckpoints(request.getTerm(), checkpoints));
  }

  private static Command expiry(ExpireLeaseRequest request) {
    return new Command.ExpireLease(
        new LeaseExpiry(request.getTerm(), request.getId(), request.getGrantIndex()));
  }

  private static Command downgrade(HoldFeatureLevelRequest request) {
    return new Command.Downgrade(request.getLevel(), request.getDowngrade());
  }

  private static MemberChange addition(AddMemberRequest request) {
    return request.getReadReplica()
        ? MemberChange.Add.ofReadReplica(request.getMember())
        : new MemberChange.Add(request.getMember(), request.getStrict(), request.getMaxLearners());
  }

  private static Command token(IssueTokenRequest request) {
    return new Command.Auth(
        new AuthChange.IssueToken(
            request.getUser(), request.getTokenPrefix(), request.getAuthRevision()));
  }
}
