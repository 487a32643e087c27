package io.tidemark.server.http.monitoring;

import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * The checks behind the health endpoints. Implementations are thread-safe. The asynchronous checks
 * complete with an empty string on success and with an error message on failure.
 */
public interface HealthChecks {
  /** Returns whether this member currently has a leader. */
  boolean hasLeader();

  /** Returns the types of the active alarms, by their etcd names. */
  List<String> alarms();

  /** Returns true unless this member is known to be a voter or a read replica. */
  boolean isOrdinaryLearner();

  /** Returns whether the apply thread has work, and has made no progress for a long time. */
  boolean isApplyStalled();

  /** Performs a serializable read of the local store. */
  CompletionStage<String> serializableRead();

  /** Performs a linearizable read, which requires a quorum. */
  CompletionStage<String> linearizableRead();
}
