package io.tidemark.ctl.output;

import com.google.protobuf.Message;
import io.tidemark.api.etcdserverpb.AuthRoleGetResponse;
import io.tidemark.api.etcdserverpb.AuthStatusResponse;
import io.tidemark.api.etcdserverpb.AuthUserGetResponse;
import io.tidemark.api.etcdserverpb.CompactionResponse;
import io.tidemark.api.etcdserverpb.DeleteRangeResponse;
import io.tidemark.api.etcdserverpb.MemberListResponse;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.backup.SnapshotFileReader.FileStatus;
import java.util.List;

/** Prints responses in one output format. Confined to the main thread. */
public interface Printer {
  void put(PutResponse response);

  void range(RangeResponse response);

  void delete(DeleteRangeResponse response);

  void txn(TxnResponse response);

  /** Prints the result of a compaction to the requested {@code revision}. */
  void compaction(CompactionResponse response, long revision);

  void watch(WatchResponse response);

  void memberList(MemberListResponse response);

  /**
   * Prints the result of a membership change.
   *
   * @param message the text for the simple format
   */
  void memberChange(Message response, String message);

  void endpointStatus(List<EndpointStatus> endpoints);

  void endpointHealth(List<EndpointHealth> endpoints);

  /**
   * Prints the result of a change to a user or role.
   *
   * @param message the text for the simple format
   */
  void authChange(Message response, ResponseHeader header, String message);

  /** Prints the permissions of a role. */
  void roleGet(AuthRoleGetResponse response, String name);

  /** Prints the roles of a user. */
  void userGet(AuthUserGetResponse response, String name);

  /** Prints user or role names; {@code field} labels each one in the {@code fields} format. */
  void nameList(Message response, ResponseHeader header, String field, List<String> names);

  /** Prints whether authentication is enabled. */
  void authStatus(AuthStatusResponse response);

  void snapshotStatus(FileStatus status);
}
