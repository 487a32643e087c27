package io.tidemark.ctl.output;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.backup.SnapshotFileReader.FileStatus;
import io.tidemark.ctl.cli.GoFormat;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** The column headings and cell values shared by the simple and table formats. Stateless. */
final class TableColumns {
  static final List<String> MEMBER =
      List.of("ID", "Status", "Name", "Peer Addrs", "Client Addrs", "Is Learner");

  static final List<String> STATUS =
      List.of(
          "endpoint",
          "ID",
          "version",
          "storage version",
          "db size",
          "in use",
          "percentage not in use",
          "quota",
          "is leader",
          "is learner",
          "raft term",
          "raft index",
          "raft applied index",
          "errors",
          "downgrade target version",
          "downgrade enabled");

  static final List<String> STATUS_SUMMARY =
      List.of("name", "endpoint", "role", "version", "db size", "in use", "lag", "errors");

  static final List<String> LAG =
      List.of("applied revision", "dispatched revision", "leader commit", "lag", "lag age");

  static final List<String> HASH_KV = List.of("endpoint", "hash", "hash revision");

  static final List<String> HEALTH = List.of("endpoint", "health", "took", "error");

  static final List<String> SNAPSHOT =
      List.of("hash", "revision", "total keys", "total size", "version");

  private TableColumns() {}

  static List<String> of(FileStatus snapshot) {
    return List.of(
        Long.toHexString(snapshot.hash()),
        Long.toString(snapshot.revision()),
        Long.toString(snapshot.totalKeys()),
        GoFormat.formatSize(snapshot.totalSize()),
        snapshot.version());
  }

  static List<String> of(Member member) {
    return List.of(
        Long.toHexString(member.getID()),
        member.getName().isEmpty() ? "unstarted" : "started",
        member.getName(),
        String.join(",", member.getPeerURLsList()),
        String.join(",", member.getClientURLsList()),
        Boolean.toString(member.getIsLearner()));
  }

  static List<String> of(EndpointStatus endpoint) {
    StatusResponse status = endpoint.status();
    EndpointStatus.Lag lag = endpoint.lag();
    List<String> cells =
        List.of(
            endpoint.endpoint(),
            Long.toHexString(status.getHeader().getMemberId()),
            status.getVersion(),
            status.getStorageVersion(),
            GoFormat.formatSize(status.getDbSize()),
            GoFormat.formatSize(status.getDbSizeInUse()),
            endpoint.unusedPercent() + "%",
            GoFormat.formatSize(status.getDbSizeQuota()),
            Boolean.toString(endpoint.isLeader()),
            Boolean.toString(status.getIsLearner()),
            Long.toUnsignedString(status.getRaftTerm()),
            Long.toUnsignedString(status.getRaftIndex()),
            Long.toUnsignedString(status.getRaftAppliedIndex()),
            String.join(", ", status.getErrorsList()),
            status.getDowngradeInfo().getTargetVersion(),
            Boolean.toString(status.getDowngradeInfo().getEnabled()));
    return lag == null
        ? cells
        : Stream.concat(
                cells.stream(),
                Stream.of(
                    Long.toString(lag.appliedRevision()),
                    Long.toString(lag.dispatchedRevision()),
                    Long.toString(lag.leaderCommit()),
                    Long.toString(lag.entries()),
                    GoFormat.formatDuration(Duration.ofMillis(lag.ageMillis()))))
            .toList();
  }

  static List<String> withName(EndpointStatus endpoint) {
    return Stream.concat(Stream.of(endpoint.nameOrId()), of(endpoint).stream()).toList();
  }

  static List<String> summaryOf(EndpointStatus endpoint) {
    StatusResponse status = endpoint.status();
    EndpointStatus.Lag lag = endpoint.lag();
    return List.of(
        endpoint.nameOrId(),
        endpoint.endpoint(),
        endpoint.isLeader() ? "leader" : status.getIsLearner() ? "learner" : "follower",
        status.getVersion(),
        GoFormat.formatSize(status.getDbSize()),
        GoFormat.formatSize(status.getDbSizeInUse()),
        lag == null ? "" : Long.toString(lag.entries()),
        String.join(", ", status.getErrorsList()));
  }

  static List<String> of(EndpointHashKv endpoint) {
    return List.of(
        endpoint.endpoint(),
        Integer.toUnsignedString(endpoint.response().getHash()),
        Long.toString(endpoint.response().getHashRevision()));
  }

  static List<String> of(EndpointHealth health) {
    return List.of(
        health.endpoint(),
        Boolean.toString(health.isHealthy()),
        GoFormat.formatDuration(health.took()),
        health.error());
  }
}
