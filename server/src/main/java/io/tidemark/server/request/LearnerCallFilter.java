package io.tidemark.server.request;

import com.google.protobuf.MessageLite;
import io.grpc.Metadata;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.server.rpc.CallFilter;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Rejects the RPCs that a learner does not serve. A learner serves only serializable ranges,
 * Status, Snapshot and the console's RPCs. Corresponds to etcd's {@code isRPCSupportedForLearner}.
 *
 * @param isLearner whether this member is currently a learner other than a read replica
 */
public record LearnerCallFilter(BooleanSupplier isLearner) implements CallFilter {
  private static final Set<String> LEARNER_METHODS =
      Set.of(
          MaintenanceGrpc.getStatusMethod().getFullMethodName(),
          MaintenanceGrpc.getSnapshotMethod().getFullMethodName(),
          ConsoleGrpc.getMembersMethod().getFullMethodName(),
          ConsoleGrpc.getChildrenMethod().getFullMethodName(),
          ConsoleGrpc.getUsageMethod().getFullMethodName(),
          ConsoleGrpc.getHistoryMethod().getFullMethodName(),
          ConsoleGrpc.getChangesMethod().getFullMethodName(),
          ConsoleGrpc.getFormatMethod().getFullMethodName(),
          ConsoleGrpc.getRevisionTimeMethod().getFullMethodName());

  @Override
  public @Nullable EtcdError check(String method, Metadata headers, @Nullable MessageLite request) {
    if (!isLearner.getAsBoolean() || LEARNER_METHODS.contains(method)) {
      return null;
    }
    return request instanceof RangeRequest range && range.getSerializable()
        ? null
        : EtcdError.NOT_SUPPORTED_FOR_LEARNER;
  }
}
