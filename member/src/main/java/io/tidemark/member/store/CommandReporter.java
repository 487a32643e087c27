package io.tidemark.member.store;

import com.google.common.base.CaseFormat;
import com.google.common.collect.Maps;
import io.tidemark.api.logpb.InternalRaftRequest.KindCase;
import io.tidemark.common.metrics.OperationHistograms;
import io.tidemark.statemachine.CommandObserver;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.command.CommandResult;
import java.util.List;
import java.util.Map;

/**
 * Records the latency of each applied command under etcd's name for the operation, and logs changes
 * to users and roles. Confined to the apply thread.
 */
final class CommandReporter implements CommandObserver {
  private static final Map<KindCase, String> OPERATIONS =
      Maps.toMap(List.of(KindCase.values()), CommandReporter::operation);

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
  public void commandApplied(Command command, CommandResult result) {
    boolean success = result instanceof CommandResult.Success;
    long now = System.nanoTime();
    operationHistograms.observe(
        OPERATIONS.getOrDefault(command.kind(), "unknown"), success, now - startNanos);
    startNanos = now;
    if (success) {
      AuthChangeLogger.log(command.toMessage());
    }
  }

  private static String operation(KindCase kind) {
    String name = CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, kind.name());
    return switch (kind) {
      case COMPACT, AUTO_COMPACT -> "Compaction";
      case PUBLISH_MEMBER -> "ClusterMemberAttrSet";
      case MEMBER_ADD, MEMBER_REMOVE, MEMBER_UPDATE, MEMBER_PROMOTE -> "ConfChange";
      case RAISE_ALARM -> "Alarm";
      case DOWNGRADE -> "DowngradeInfoSet";
      case RAISE_FEATURE_LEVEL -> "ClusterVersionSet";
      case EXPIRE_LEASE -> "LeaseRevoke";
      case CHECKPOINT_LEASES -> "LeaseCheckpoint";
      case ISSUE_TOKEN -> "Authenticate";
      default -> name.startsWith("User") || name.startsWith("Role") ? "Auth" + name : name;
    };
  }
}
