package io.tidemark.member.store;

import io.tidemark.common.metrics.OperationHistograms;
import io.tidemark.statemachine.CommandObserver;
import io.tidemark.statemachine.auth.AuthChange;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import java.util.Map;

/**
 * Records the latency of each applied command under etcd's name for the operation, and logs changes
 * to users and roles. Confined to the apply thread.
 */
final class CommandReporter implements CommandObserver {
  private static final Map<Class<?>, String> OPERATIONS =
      Map.ofEntries(
          Map.entry(Command.Put.class, "Put"),
          Map.entry(Command.Txn.class, "Txn"),
          Map.entry(Command.DeleteRange.class, "DeleteRange"),
          Map.entry(Command.Compact.class, "Compaction"),
          Map.entry(Command.AutoCompact.class, "Compaction"),
          Map.entry(Command.PublishMember.class, "ClusterMemberAttrSet"),
          Map.entry(Command.ChangeMembers.class, "ConfChange"),
          Map.entry(Command.Alarm.class, "Alarm"),
          Map.entry(Command.RaiseAlarm.class, "Alarm"),
          Map.entry(Command.Downgrade.class, "DowngradeInfoSet"),
          Map.entry(Command.RaiseFeatureLevel.class, "ClusterVersionSet"),
          Map.entry(Command.LeaseGrant.class, "LeaseGrant"),
          Map.entry(Command.LeaseRevoke.class, "LeaseRevoke"),
          Map.entry(Command.ExpireLease.class, "LeaseRevoke"),
          Map.entry(Command.CheckpointLeases.class, "LeaseCheckpoint"),
          Map.entry(AuthChange.Enable.class, "AuthEnable"),
          Map.entry(AuthChange.Disable.class, "AuthDisable"),
          Map.entry(AuthChange.IssueToken.class, "Authenticate"),
          Map.entry(AuthChange.UserAdd.class, "AuthUserAdd"),
          Map.entry(AuthChange.UserDelete.class, "AuthUserDelete"),
          Map.entry(AuthChange.UserChangePassword.class, "AuthUserChangePassword"),
          Map.entry(AuthChange.UserGrantRole.class, "AuthUserGrantRole"),
          Map.entry(AuthChange.UserRevokeRole.class, "AuthUserRevokeRole"),
          Map.entry(AuthChange.RoleAdd.class, "AuthRoleAdd"),
          Map.entry(AuthChange.RoleDelete.class, "AuthRoleDelete"),
          Map.entry(AuthChange.RoleGrantPermission.class, "AuthRoleGrantPermission"),
          Map.entry(AuthChange.RoleRevokePermission.class, "AuthRoleRevokePermission"));

  private final OperationHistograms operationHistograms;
  private long startNanos;

  CommandReporter(OperationHistograms operationHistograms) {
    this.operationHistograms = operationHistograms;
  }

  @Override
  public void entryStarted() {
    startNanos = System.nanoTime();
  }

  @Override
  public void commandApplied(Command applied, CommandResult commandResult) {
    Command command =
        applied instanceof Command.Authenticated wrapper ? wrapper.command() : applied;
    Class<?> type =
        command instanceof Command.Auth auth ? auth.change().getClass() : command.getClass();
    boolean success = commandResult instanceof CommandResult.Success;
    long now = System.nanoTime();
    operationHistograms.observe(
        OPERATIONS.getOrDefault(type, "unknown"), success, now - startNanos);
    startNanos = now;
    if (success && command instanceof Command.Auth auth) {
      AuthChangeLogger.log(auth.change());
    }
  }
}
