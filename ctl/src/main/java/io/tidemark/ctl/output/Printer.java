package io.tidemark.ctl.output;

import com.google.protobuf.Message;
import io.tidemark.api.etcdserverpb.AlarmResponse;
import io.tidemark.api.etcdserverpb.AuthRoleGetResponse;
import io.tidemark.api.etcdserverpb.AuthStatusResponse;
import io.tidemark.api.etcdserverpb.AuthUserGetResponse;
import io.tidemark.api.etcdserverpb.DeleteRangeResponse;
import io.tidemark.api.etcdserverpb.LeaseGrantResponse;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import io.tidemark.api.etcdserverpb.LeaseLeasesResponse;
import io.tidemark.api.etcdserverpb.LeaseRevokeResponse;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.tidemark.api.etcdserverpb.MemberListResponse;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.backup.SnapshotFileReader.FileStatus;
import io.tidemark.ctl.cli.CommandException;
import java.util.List;

/** Prints responses in one output format. Confined to the main thread. */
public interface Printer {
  /**
   * Prints a response whose method the format does not override. Only the table format keeps this
   * default.
   */
  default void other(Message response) {
    throw CommandException.unsupportedFormat("table");
  }

  default void put(PutResponse response) {
    other(response);
  }

  default void range(RangeResponse response) {
    other(response);
  }

  /** Prints the key that holds a lock or leads an election. */
  default void holder(RangeResponse response) {
    range(response);
  }

  default void delete(DeleteRangeResponse response) {
    other(response);
  }

  default void txn(TxnResponse response) {
    other(response);
  }

  default void watch(WatchResponse response) {
    other(response);
  }

  default void memberList(MemberListResponse response) {
    other(response);
  }

  /**
   * Prints the result of a membership change.
   *
   * @param lines the text for the simple format
   */
  default void memberChange(Message response, List<String> lines) {
    other(response);
  }

  void endpointStatus(List<EndpointStatus> endpoints);

  void endpointHealth(List<EndpointHealth> endpoints);

  void endpointHashKv(List<EndpointHashKv> endpoints);

  default void alarms(AlarmResponse response) {
    other(response);
  }

  /**
   * Prints the result of a change to a user or role.
   *
   * @param message the text for the simple format
   */
  default void authChange(Message response, String message) {
    other(response);
  }

  /** Prints the permissions of a role. */
  default void roleGet(AuthRoleGetResponse response, String name) {
    other(response);
  }

  /** Prints the roles of a user. */
  default void userGet(AuthUserGetResponse response, String name) {
    other(response);
  }

  /** Prints user or role names. */
  default void nameList(Message response, List<String> names) {
    other(response);
  }

  /** Prints whether authentication is enabled. */
  default void authStatus(AuthStatusResponse response) {
    other(response);
  }

  void snapshotStatus(FileStatus status);

  default void grant(LeaseGrantResponse response) {
    other(response);
  }

  default void revoke(long id, LeaseRevokeResponse response) {
    other(response);
  }

  default void timeToLive(LeaseTimeToLiveResponse response, boolean withKeys) {
    other(response);
  }

  default void leases(LeaseLeasesResponse response) {
    other(response);
  }

  default void keepAlive(LeaseKeepAliveResponse response) {
    other(response);
  }
}
