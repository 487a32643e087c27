package io.tidemark.ctl.output;

import io.tidemark.api.etcdserverpb.StatusResponse;
import org.jspecify.annotations.Nullable;

/**
 * The status of one endpoint.
 *
 * @param endpoint the endpoint as the user wrote it
 * @param status the response to the Status RPC
 * @param lag the replication lag, or null if the member does not report it
 * @param name the member's name, or null if no endpoint has told it
 */
public record EndpointStatus(
    String endpoint, StatusResponse status, @Nullable Lag lag, @Nullable String name) {

  /**
   * A member's replication lag relative to the last commit index that it received from the leader.
   * The lag may be out of date by {@code ageMillis}.
   *
   * @param appliedRevision the current revision of the member's store
   * @param dispatchedRevision the revision up to which events were dispatched to watchers
   * @param leaderCommit the last commit index received from the leader
   * @param entries the number of log entries between the applied index and {@code leaderCommit}
   * @param ageMillis the time since the last contact with the leader
   */
  public record Lag(
      long appliedRevision,
      long dispatchedRevision,
      long leaderCommit,
      long entries,
      long ageMillis) {}

  String nameOrId() {
    return name == null ? Long.toHexString(status.getHeader().getMemberId()) : name;
  }

  boolean isLeader() {
    return status.getLeader() != 0 && status.getLeader() == status.getHeader().getMemberId();
  }

  /** Returns the percentage of the database size that defragmentation would reclaim. */
  long unusedPercent() {
    return status.getDbSize() == 0 ? 0 : 100 - status.getDbSizeInUse() * 100 / status.getDbSize();
  }
}
