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
import io.tidemark.ctl.cli.Escapes;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.cli.KeyRangeArgument;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The {@code simple}, human-readable output format: keys and values on separate lines, as raw bytes
 * unless {@code --hex} is set or the output is a terminal.
 */
public record SimplePrinter(TextOutput out, Content content, boolean hex) implements Printer {

  /** The parts of a range response to print. */
  public enum Content {
    ALL,
    KEYS,
    VALUES,
    COUNT
  }

  @Override
  public void put(PutResponse response) {
    out.println("OK");
    if (response.hasPrevKv()) {
      printKeyValue(response.getPrevKv());
    }
  }

  @Override
  public void range(RangeResponse response) {
    if (content == Content.COUNT) {
      out.println(Long.toString(response.getCount()));
    }
    for (KeyValue kv : response.getKvsList()) {
      if (content != Content.VALUES) {
        printKey(kv.getKey());
      }
      // With --keys-only, a blank line replaces the value.
      printValue(content == Content.KEYS ? ByteString.EMPTY : kv.getValue());
    }
  }

  @Override
  public void holder(RangeResponse response) {
    for (KeyValue kv : response.getKvsList()) {
      printField(kv.getKey());
      printField(kv.getValue());
    }
  }

  @Override
  public void delete(DeleteRangeResponse response) {
    out.println(Long.toString(response.getDeleted()));
    response.getPrevKvsList().forEach(this::printKeyValue);
  }

  @Override
  public void txn(TxnResponse response) {
    out.println(response.getSucceeded() ? "SUCCESS" : "FAILURE");
    for (ResponseOp op : response.getResponsesList()) {
      out.println("");
      switch (op.getResponseCase()) {
        case RESPONSE_PUT -> put(op.getResponsePut());
        case RESPONSE_RANGE -> range(op.getResponseRange());
        case RESPONSE_DELETE_RANGE -> delete(op.getResponseDeleteRange());
        case RESPONSE_TXN -> txn(op.getResponseTxn());
        case RESPONSE_NOT_SET -> out.println("\"unknown\"");
      }
    }
  }

  @Override
  public void alarms(AlarmResponse response) {
    response
        .getAlarmsList()
        .forEach(alarm ->
            out.println(
                "memberID:"
                    + Long.toUnsignedString(alarm.getMemberID())
                    + " alarm:"
                    + alarm.getAlarm()));
  }

  @Override
  public void endpointHashKv(List<EndpointHashKv> endpoints) {
    endpoints.forEach(endpoint -> out.println(String.join(", ", TableColumns.of(endpoint))));
  }

  @Override
  public void watch(WatchResponse response) {
    if (response.getEventsCount() == 0 && !response.getCreated() && !response.getCanceled()) {
      out.println("progress notify: " + response.getHeader().getRevision());
    }

    for (Event event : response.getEventsList()) {
      out.println(event.getType().name());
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
      out.println(String.join(", ", TableColumns.of(member)));
    }
  }

  @Override
  public void memberChange(Message response, List<String> lines) {
    lines.forEach(out::println);
  }

  @Override
  public void endpointStatus(List<EndpointStatus> endpoints) {
    if (out.isTerminal()) {
      var rows = endpoints.stream().map(TableColumns::summaryOf).toList();
      out.print(NarrowTable.render(TableColumns.STATUS_SUMMARY, rows, TextTable::renderPlain));
      return;
    }
    endpoints.forEach(endpoint -> out.println(String.join(", ", TableColumns.of(endpoint))));
  }

  @Override
  public void endpointHealth(List<EndpointHealth> endpoints) {
    for (EndpointHealth health : endpoints) {
      if (health.isHealthy()) {
        out.println(
            health.endpoint()
                + " is healthy: successfully committed proposal: took = "
                + GoFormat.formatDuration(health.took()));
      }
    }
  }

  @Override
  public void authChange(Message response, String message) {
    out.println(message);
  }

  @Override
  public void roleGet(AuthRoleGetResponse response, String name) {
    out.println("Role " + name);
    out.println("KV Read:");
    printPermissions(response, Permission.Type.READ);
    out.println("KV Write:");
    printPermissions(response, Permission.Type.WRITE);
  }

  private void printPermissions(AuthRoleGetResponse response, Permission.Type type) {
    for (Permission permission : response.getPermList()) {
      if (permission.getPermType() == type
          || permission.getPermType() == Permission.Type.READWRITE) {
        out.print('\t');
        out.println(
            KeyRangeArgument.formatPermission(permission.getKey(), permission.getRangeEnd()));
      }
    }
  }

  @Override
  public void userGet(AuthUserGetResponse response, String name) {
    out.println("User: " + name);
    out.println(
        response.getRolesList().stream()
            .map(role -> " " + role)
            .collect(Collectors.joining("", "Roles:", "")));
  }

  @Override
  public void nameList(Message response, List<String> names) {
    names.forEach(out::println);
  }

  @Override
  public void authStatus(AuthStatusResponse response) {
    out.println("Authentication Status: " + response.getEnabled());
    out.println("AuthRevision: " + Long.toUnsignedString(response.getAuthRevision()));
  }

  @Override
  public void snapshotStatus(FileStatus status) {
    out.println(String.join(", ", TableColumns.of(status)));
  }

  @Override
  public void grant(LeaseGrantResponse response) {
    out.println("lease %016x granted with TTL(%ss)".formatted(response.getID(), response.getTTL()));
  }

  @Override
  public void revoke(long id, LeaseRevokeResponse response) {
    out.println("lease %016x revoked".formatted(id));
  }

  @Override
  public void timeToLive(LeaseTimeToLiveResponse response, boolean withKeys) {
    if (response.getTTL() < 0 && response.getGrantedTTL() == 0) {
      out.println("lease %016x already expired".formatted(response.getID()));
      return;
    }
    String keys =
        response.getKeysList().stream()
            .map(Escapes::field)
            .collect(Collectors.joining(" ", ", attached keys([", "])"));
    out.println(
        "lease %016x granted with TTL(%ss), remaining(%ss)%s"
            .formatted(
                response.getID(),
                response.getGrantedTTL(),
                response.getTTL(),
                withKeys ? keys : ""));
  }

  @Override
  public void leases(LeaseLeasesResponse response) {
    out.println("found " + response.getLeasesCount() + " leases");
    response.getLeasesList().forEach(lease -> out.println("%016x".formatted(lease.getID())));
  }

  @Override
  public void keepAlive(LeaseKeepAliveResponse response) {
    out.println(
        "lease %016x keepalived with TTL(%s)".formatted(response.getID(), response.getTTL()));
  }

  private void printKeyValue(KeyValue kv) {
    printKey(kv.getKey());
    printValue(kv.getValue());
  }

  private void printKey(ByteString key) {
    if (hex || out.isTerminal()) {
      printField(key);
    } else {
      printRaw(key);
    }
  }

  private void printValue(ByteString value) {
    if (hex) {
      printField(value);
    } else if (out.isTerminal()) {
      // Indented, the further lines of a value cannot pass for a key or an event.
      String text = Escapes.lines(value);
      out.print((content == Content.VALUES ? text : text.replace("\n", "\n  ")) + "\n");
    } else {
      printRaw(value);
    }
  }

  private void printField(ByteString bytes) {
    out.println(hex ? GoFormat.formatHex(bytes) : Escapes.field(bytes));
  }

  private void printRaw(ByteString bytes) {
    try {
      bytes.writeTo(out.raw());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    out.raw().write('\n');
  }
}
