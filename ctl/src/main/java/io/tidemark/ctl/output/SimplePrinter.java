package io.tidemark.ctl.output;

import com.google.protobuf.ByteString;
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
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.MemberListResponse;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.ResponseOp;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.backup.SnapshotFileReader.FileStatus;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.cli.KeyRangeArgument;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The {@code simple}, human-readable output format: keys and values on separate lines, as raw bytes
 * unless {@code --hex} is set.
 */
public record SimplePrinter(PrintStream out, Content content, boolean hex) implements Printer {

  /** The parts of a range response to print. */
  public enum Content {
    ALL,
    KEYS,
    VALUES,
    COUNT
  }

  @Override
  public void put(PutResponse response) {
    printLine("OK");
    if (response.hasPrevKv()) {
      printKeyValue(response.getPrevKv());
    }
  }

  @Override
  public void range(RangeResponse response) {
    if (content == Content.COUNT) {
      printLine(Long.toString(response.getCount()));
    }
    for (KeyValue kv : response.getKvsList()) {
      if (content != Content.VALUES) {
        printBytes(kv.getKey());
      }
      // With --keys-only, a blank line replaces the value.
      printBytes(content == Content.KEYS ? ByteString.EMPTY : kv.getValue());
    }
  }

  @Override
  public void delete(DeleteRangeResponse response) {
    printLine(Long.toString(response.getDeleted()));
    response.getPrevKvsList().forEach(this::printKeyValue);
  }

  @Override
  public void txn(TxnResponse response) {
    printLine(response.getSucceeded() ? "SUCCESS" : "FAILURE");
    for (ResponseOp op : response.getResponsesList()) {
      printLine("");
      switch (op.getResponseCase()) {
        case RESPONSE_PUT -> put(op.getResponsePut());
        case RESPONSE_RANGE -> range(op.getResponseRange());
        case RESPONSE_DELETE_RANGE -> delete(op.getResponseDeleteRange());
        case RESPONSE_TXN -> txn(op.getResponseTxn());
        case RESPONSE_NOT_SET -> printLine("\"unknown\"");
      }
    }
  }

  @Override
  public void alarms(AlarmResponse response) {
    response
        .getAlarmsList()
        .forEach(alarm ->
            printLine(
                "memberID:"
                    + Long.toUnsignedString(alarm.getMemberID())
                    + " alarm:"
                    + alarm.getAlarm()));
  }

  @Override
  public void endpointHashKv(List<EndpointHashKv> endpoints) {
    endpoints.forEach(endpoint -> printLine(String.join(", ", TableColumns.of(endpoint))));
  }

  @Override
  public void watch(WatchResponse response) {
    if (response.getEventsCount() == 0 && !response.getCreated() && !response.getCanceled()) {
      printLine("progress notify: " + response.getHeader().getRevision());
    }

    for (Event event : response.getEventsList()) {
      printLine(event.getType().name());
      if (event.hasPrevKv()) {
        printKeyValue(event.getPrevKv());
      }
      printKeyValue(event.getKv());
    }
    out.flush();
  }

  @Override
  public void memberList(MemberListResponse response) {
    for (Member member : response.getMembersList()) {
      printLine(String.join(", ", TableColumns.of(member)));
    }
  }

  @Override
  public void memberChange(Message response, String message) {
    printLine(message);
  }

  @Override
  public void endpointStatus(List<EndpointStatus> endpoints) {
    endpoints.forEach(endpoint -> printLine(String.join(", ", TableColumns.of(endpoint))));
  }

  @Override
  public void endpointHealth(List<EndpointHealth> endpoints) {
    for (EndpointHealth health : endpoints) {
      if (health.isHealthy()) {
        printLine(
            health.endpoint()
                + " is healthy: successfully committed proposal: took = "
                + GoFormat.formatDuration(health.took()));
      }
    }
  }

  @Override
  public void authChange(Message response, String message) {
    printLine(message);
  }

  @Override
  public void roleGet(AuthRoleGetResponse response, String name) {
    printLine("Role " + name);
    printLine("KV Read:");
    printPermissions(response, Permission.Type.READ);
    printLine("KV Write:");
    printPermissions(response, Permission.Type.WRITE);
  }

  private void printPermissions(AuthRoleGetResponse response, Permission.Type type) {
    for (Permission permission : response.getPermList()) {
      if (permission.getPermType() == type
          || permission.getPermType() == Permission.Type.READWRITE) {
        printLine(
            "\t"
                + KeyRangeArgument.formatPermission(permission.getKey(), permission.getRangeEnd()));
      }
    }
  }

  @Override
  public void userGet(AuthUserGetResponse response, String name) {
    printLine("User: " + name);
    printLine(
        response.getRolesList().stream()
            .map(role -> " " + role)
            .collect(Collectors.joining("", "Roles:", "")));
  }

  @Override
  public void nameList(Message response, List<String> names) {
    names.forEach(this::printLine);
  }

  @Override
  public void authStatus(AuthStatusResponse response) {
    printLine("Authentication Status: " + response.getEnabled());
    printLine("AuthRevision: " + Long.toUnsignedString(response.getAuthRevision()));
  }

  @Override
  public void snapshotStatus(FileStatus status) {
    printLine(String.join(", ", TableColumns.of(status)));
  }

  @Override
  public void grant(LeaseGrantResponse response) {
    printLine("lease %016x granted with TTL(%ss)".formatted(response.getID(), response.getTTL()));
  }

  @Override
  public void revoke(long id, LeaseRevokeResponse response) {
    printLine("lease %016x revoked".formatted(id));
  }

  @Override
  public void timeToLive(LeaseTimeToLiveResponse response, boolean withKeys) {
    if (response.getTTL() < 0 && response.getGrantedTTL() == 0) {
      printLine("lease %016x already expired".formatted(response.getID()));
      return;
    }
    String keys =
        response.getKeysList().stream()
            .map(ByteString::toStringUtf8)
            .collect(Collectors.joining(" ", ", attached keys([", "])"));
    printLine(
        "lease %016x granted with TTL(%ss), remaining(%ss)%s"
            .formatted(
                response.getID(),
                response.getGrantedTTL(),
                response.getTTL(),
                withKeys ? keys : ""));
  }

  @Override
  public void leases(LeaseLeasesResponse response) {
    printLine("found " + response.getLeasesCount() + " leases");
    response.getLeasesList().forEach(lease -> printLine("%016x".formatted(lease.getID())));
  }

  @Override
  public void keepAlive(LeaseKeepAliveResponse response) {
    printLine("lease %016x keepalived with TTL(%s)".formatted(response.getID(), response.getTTL()));
  }

  private void printKeyValue(KeyValue kv) {
    printBytes(kv.getKey());
    printBytes(kv.getValue());
  }

  private void printBytes(ByteString bytes) {
    if (hex) {
      printLine(GoFormat.formatHex(bytes));
      return;
    }
    try {
      bytes.writeTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    out.print('\n');
  }

  private void printLine(String text) {
    out.print(text);
    out.print('\n');
  }
}
