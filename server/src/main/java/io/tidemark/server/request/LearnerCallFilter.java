package io.tidemark.server.request;

import com.google.protobuf.MessageLite;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.healthpb.HealthGrpc;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.server.rpc.CallFilter;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A learner answers what it can answer alone: serializable ranges, its status and its snapshot
 * (contract section 2.12), whether it lives, and what the console asks.
 *
 * @param isLearner whether this member has no vote at this moment
 */
public record LearnerCallFilter(BooleanSupplier isLearner) implements CallFilter {
  private static final Set<String> LEARNER_METHODS =
      Set.of(
          MaintenanceGrpc.getStatusMethod().getFullMethodName(),
          MaintenanceGrpc.getSnapshotMethod().getFullMethodName(),
          HealthGrpc.getCheckMethod().getFullMethodName(),
          HealthGrpc.getWatchMethod().getFullMethodName(),
          ConsoleGrpc.getMembersMethod().getFullMethodName(),
          ConsoleGrpc.getChildrenMethod().getFullMethodName(),
          ConsoleGrpc.getHistoryMethod().getFullMethodName());

  @Override
  public @Nullable EtcdError check(String method, @Nullable MessageLite request) {
    if (!isLearner.getAsBoolean() || LEARNER_METHODS.contains(method)) {
      return null;
    }
    return request instanceof RangeRequest range && range.getSerializable()
        ? null
        : EtcdError.NOT_SUPPORTED_FOR_LEARNER;
  }
}
