package io.tidemark.ctl.output;

import com.google.protobuf.Message;
import io.tidemark.api.authpb.Permission;
import io.tidemark.api.etcdserverpb.AlarmResponse;
import io.tidemark.api.etcdserverpb.AuthRoleGetResponse;
import io.tidemark.api.etcdserverpb.AuthStatusResponse;
import io.tidemark.api.etcdserverpb.AuthUserGetResponse;
import io.tidemark.api.etcdserverpb.DeleteRangeResponse;
import io.tidemark.api.etcdserverpb.LeaseGrantResponse;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import io.tidemark.api.etcdserverpb.LeaseLeasesResponse;
import io.tidemark.api.etcdserverpb.LeaseRevokeResponse;
import io.tidemark.api.etcdserverpb.LeaseStatus;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.MemberListResponse;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.ResponseOp;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.backup.SnapshotFileReader.FileStatus;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import java.io.PrintStream;
import java.util.List;

/** The {@code fields} output format: one {@code "Name" : value} line per field. */
public record FieldsPrinter(PrintStream out, boolean hex) implements Printer {
  @Override
  public void put(PutResponse response) {
    printHeader(response.getHeader());
    if (response.hasPrevKv()) {
      printKeyValue("Prev", response.getPrevKv());
    }
  }

  @Override
  public void range(RangeResponse response) {
    printHeader(response.getHeader());
    response.getKvsList().forEach(kv -> printKeyValue("", kv));
    printField("More", response.getMore());
    printField("Count", response.getCount());
  }

  @Override
  public void delete(DeleteRangeResponse response) {
    printHeader(response.getHeader());
    printField("Deleted", response.getDeleted());
    response.getPrevKvsList().forEach(kv -> printKeyValue("Prev", kv));
  }

  @Override
  public void txn(TxnResponse response) {
    printHeader(response.getHeader());
    printField("Succeeded", response.getSucceeded());
    for (ResponseOp op : response.getResponsesList()) {
      switch (op.getResponseCase()) {
        case RESPONSE_PUT -> put(op.getResponsePut());
        case RESPONSE_RANGE -> range(op.getResponseRange());
        case RESPONSE_DELETE_RANGE -> delete(op.getResponseDeleteRange());
        case RESPONSE_TXN -> txn(op.getResponseTxn());
        case RESPONSE_NOT_SET -> printField("Unknown", "\"\"");
      }
    }
  }

  @Override
  public void alarms(AlarmResponse response) {
    printHeader(response.getHeader());
    for (var alarm : response.getAlarmsList()) {
      printId("MemberID", alarm.getMemberID());
      printField("AlarmType", alarm.getAlarm());
      out.print('\n');
    }
  }

  @Override
  public void endpointHashKv(List<EndpointHashKv> endpoints) {
    for (EndpointHashKv endpoint : endpoints) {
      printHeader(endpoint.response().getHeader());
      printField("Endpoint", GoFormat.quote(endpoint.endpoint()));
      printField("Hash", Integer.toUnsignedString(endpoint.response().getHash()));
      printField("HashRevision", endpoint.response().getHashRevision());
      out.print('\n');
    }
  }

  @Override
  public void watch(WatchResponse response) {
    printHeader(response.getHeader());
    for (Event event : response.getEventsList()) {
      printField("Type", event.getType().name());
      if (event.hasPrevKv()) {
        printKeyValue("Prev", event.getPrevKv());
      }
      printKeyValue("", event.getKv());
    }
    out.flush();
  }

  @Override
  public void memberList(MemberListResponse response) {
    printHeader(response.getHeader());
    for (Member member : response.getMembersList()) {
      printId("ID", member.getID());
      printField("Name", GoFormat.quote(member.getName()));
      member.getPeerURLsList().forEach(url -> printField("PeerURL", GoFormat.quote(url)));
      member.getClientURLsList().forEach(url -> printField("ClientURL", GoFormat.quote(url)));
      printField("IsLearner", member.getIsLearner());
      out.print('\n');
    }
  }

  @Override
  public void memberChange(Message response, String message) {
    throw CommandException.unsupportedFormat("fields");
  }

  @Override
  public void endpointStatus(List<EndpointStatus> endpoints) {
    for (EndpointStatus endpoint : endpoints) {
      StatusResponse status = endpoint.status();
      printHeader(status.getHeader());
      printField("Version", GoFormat.quote(status.getVersion()));
      printField("StorageVersion", GoFormat.quote(status.getStorageVersion()));
      printField("DBSize", status.getDbSize());
      printField("DBSizeInUse", status.getDbSizeInUse());
      printField("DBSizeQuota", status.getDbSizeQuota());
      printField("Leader", Long.toUnsignedString(status.getLeader()));
      printField("IsLearner", status.getIsLearner());
      printField("RaftIndex", Long.toUnsignedString(status.getRaftIndex()));

      printField("RaftAppliedIndex", Long.toUnsignedString(status.getRaftAppliedIndex()));
      printField("Errors", "[" + String.join(" ", status.getErrorsList()) + "]");
      EndpointStatus.Lag lag = endpoint.lag();
      if (lag != null) {
        printField("AppliedRevision", lag.appliedRevision());
        printField("DispatchedRevision", lag.dispatchedRevision());
        printField("LeaderCommit", lag.leaderCommit());
        printField("Lag", lag.entries());
        printField("LagAgeMillis", lag.ageMillis());
      }
      printField("Endpoint", GoFormat.quote(endpoint.endpoint()));
      printField(
          "DowngradeTargetVersion", GoFormat.quote(status.getDowngradeInfo().getTargetVersion()));
      printField("DowngradeEnabled", status.getDowngradeInfo().getEnabled());
      out.print('\n');
    }
  }

  @Override
  public void endpointHealth(List<EndpointHealth> endpoints) {
    for (EndpointHealth health : endpoints) {
      printField("Endpoint", GoFormat.quote(health.endpoint()));
      printField("Health", health.isHealthy());
      printField("Took", GoFormat.formatDuration(health.took()));
      printField("Error", health.error());
      out.print('\n');
    }
  }

  @Override
  public void authChange(Message response, ResponseHeader header, String message) {
    printHeader(header);
  }

  @Override
  public void roleGet(AuthRoleGetResponse response, String name) {
    printHeader(response.getHeader());
    for (Permission permission : response.getPermList()) {
      printField("PermType", " " + permission.getPermType());
      printField("Key", GoFormat.quote(permission.getKey()));
      printField("RangeEnd", GoFormat.quote(permission.getRangeEnd()));
    }
  }

  @Override
  public void userGet(AuthUserGetResponse response, String name) {
    nameList(response, response.getHeader(), "Roles", response.getRolesList());
  }

  @Override
  public void nameList(Message response, ResponseHeader header, String field, List<String> names) {
    printHeader(header);
    out.print("\"" + field + "\" :");
    names.forEach(name -> out.print(" " + GoFormat.quote(name)));
    out.print('\n');
  }

  @Override
  public void authStatus(AuthStatusResponse response) {
    printHeader(response.getHeader());
    printField("Enabled", response.getEnabled());
    printField("AuthRevision", Long.toUnsignedString(response.getAuthRevision()));
  }

  @Override
  public void snapshotStatus(FileStatus status) {
    printField("Hash", status.hash());
    printField("Revision", status.revision());
    printField("Keys", status.totalKeys());
    printField("Size", status.totalSize());
    printField("Version", status.version());
  }

  @Override
  public void grant(LeaseGrantResponse response) {
    printHeader(response.getHeader());
    printLease("ID", response.getID());
    printField("TTL", response.getTTL());
  }

  @Override
  public void revoke(long id, LeaseRevokeResponse response) {
    printHeader(response.getHeader());
  }

  @Override
  public void timeToLive(LeaseTimeToLiveResponse response, boolean withKeys) {
    printHeader(response.getHeader());
    printLease("ID", response.getID());
    printField("TTL", response.getTTL());
    printField("GrantedTTL", response.getGrantedTTL());
    response.getKeysList().forEach(key -> printField("Key", GoFormat.quote(key)));
  }

  @Override
  public void leases(LeaseLeasesResponse response) {
    printHeader(response.getHeader());
    for (LeaseStatus lease : response.getLeasesList()) {
      printLease("ID", lease.getID());
    }
  }

  @Override
  public void keepAlive(LeaseKeepAliveResponse response) {
    printHeader(response.getHeader());
    printLease("ID", response.getID());
    printField("TTL", response.getTTL());
  }

  private void printHeader(ResponseHeader header) {
    printId("ClusterID", header.getClusterId());
    printId("MemberID", header.getMemberId());
    if (header.getRevision() > 0) {
      printField("Revision", header.getRevision());
    }
    printField("RaftTerm", Long.toUnsignedString(header.getRaftTerm()));
  }

  private void printKeyValue(String prefix, KeyValue kv) {
    printField(prefix + "Key", GoFormat.quote(kv.getKey()));
    printField(prefix + "CreateRevision", kv.getCreateRevision());
    printField(prefix + "ModRevision", kv.getModRevision());
    printField(prefix + "Version", kv.getVersion());
    printField(prefix + "Value", GoFormat.quote(kv.getValue()));
    printLease(prefix + "Lease", kv.getLease());
  }

  private void printId(String name, long id) {
    printField(name, Long.toUnsignedString(id, hex ? 16 : 10));
  }

  private void printLease(String name, long id) {
    printField(name, hex ? "%016x".formatted(id) : Long.toString(id));
  }

  private void printField(String name, Object value) {
    out.print("\"" + name + "\" : " + value + "\n");
  }
}
