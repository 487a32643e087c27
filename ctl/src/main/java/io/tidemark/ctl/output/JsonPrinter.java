package io.tidemark.ctl.output;

import com.google.gson.stream.JsonWriter;
import com.google.protobuf.Message;
import io.tidemark.api.etcdserverpb.LeaseGrantResponse;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import io.tidemark.api.etcdserverpb.LeaseLeasesResponse;
import io.tidemark.api.etcdserverpb.LeaseStatus;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.tidemark.api.etcdserverpb.MemberListResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.backup.SnapshotFileReader.FileStatus;
import io.tidemark.common.io.JsonText;
import io.tidemark.ctl.cli.GoFormat;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.regex.Pattern;

/** The {@code json} output format: one line per response, compatible with etcdctl's JSON. */
public record JsonPrinter(PrintStream out, boolean hex) implements Printer {
  private static final Pattern ID = Pattern.compile("(\"(?:cluster_id|member_id|ID)\":)(\\d+)");

  @Override
  public void memberList(MemberListResponse response) {
    memberChange(response, "");
  }

  /** As in etcdctl, {@code --hex} applies only to the member commands. */
  @Override
  public void memberChange(Message response, String message) {
    String json = GoJsonEncoder.encode(response);
    out.print(
        hex
            ? ID.matcher(json)
                .replaceAll(id -> "$1\"%x\"".formatted(Long.parseUnsignedLong(id.group(2))))
            : json);
    out.print('\n');
  }

  @Override
  public void endpointHashKv(List<EndpointHashKv> endpoints) {
    printLine(
        json -> {
          json.beginArray();
          for (EndpointHashKv endpoint : endpoints) {
            json.beginObject().name("Endpoint").value(endpoint.endpoint());
            GoJsonEncoder.write(json.name("HashKV"), endpoint.response());
            json.endObject();
          }
          json.endArray();
        });
  }

  @Override
  public void watch(WatchResponse response) {
    printLine(
        json -> {
          GoJsonEncoder.write(json.beginObject().name("Header"), response.getHeader());
          json.name("Events");
          if (response.getEventsCount() == 0) {
            json.nullValue();
          } else {
            json.beginArray();
            for (Event event : response.getEventsList()) {
              GoJsonEncoder.write(json, event);
            }
            json.endArray();
          }
          json.name("CompactRevision").value(response.getCompactRevision());
          json.name("Canceled").value(response.getCanceled());
          json.name("Created").value(response.getCreated());
          json.name("CancelReason").value(response.getCancelReason()).endObject();
        });
    out.flush();
  }

  @Override
  public void endpointStatus(List<EndpointStatus> endpoints) {
    printLine(
        json -> {
          json.beginArray();
          for (EndpointStatus endpoint : endpoints) {
            writeStatus(json, endpoint);
          }
          json.endArray();
        });
  }

  private static void writeStatus(JsonWriter json, EndpointStatus endpoint) throws IOException {
    json.beginObject().name("Endpoint").value(endpoint.endpoint());
    GoJsonEncoder.write(json.name("Status"), endpoint.status());
    EndpointStatus.Lag lag = endpoint.lag();
    if (lag != null) {
      json.name("Lag").beginObject();
      json.name("appliedRevision").value(lag.appliedRevision());
      json.name("dispatchedRevision").value(lag.dispatchedRevision());
      json.name("leaderCommit").value(lag.leaderCommit());
      json.name("entries").value(lag.entries());
      json.name("ageMillis").value(lag.ageMillis());
      json.endObject();
    }
    json.endObject();
  }

  @Override
  public void endpointHealth(List<EndpointHealth> endpoints) {
    printLine(
        json -> {
          json.beginArray();
          for (EndpointHealth health : endpoints) {
            json.beginObject().name("endpoint").value(health.endpoint());
            json.name("health").value(health.isHealthy());
            json.name("took").value(GoFormat.formatDuration(health.took()));
            if (!health.isHealthy()) {
              json.name("error").value(health.error());
            }
            json.endObject();
          }
          json.endArray();
        });
  }

  @Override
  public void snapshotStatus(FileStatus status) {
    printLine(
        json -> {
          json.beginObject().name("hash").value(status.hash());
          json.name("revision").value(status.revision());
          json.name("totalKey").value(status.totalKeys());
          json.name("totalSize").value(status.totalSize());
          json.name("version").value(status.version()).endObject();
        });
  }

  @Override
  public void grant(LeaseGrantResponse response) {
    printLine(
        response.getHeader(),
        json -> {
          json.name("ID").value(response.getID()).name("TTL").value(response.getTTL());
          json.name("Error").value("");
        });
  }

  @Override
  public void timeToLive(LeaseTimeToLiveResponse response, boolean withKeys) {
    printLine(
        response.getHeader(),
        json -> {
          json.name("id").value(response.getID());
          json.name("ttl").value(response.getTTL());
          json.name("granted-ttl").value(response.getGrantedTTL());
          json.name("keys");
          if (response.getKeysCount() == 0) {
            json.nullValue();
          } else {
            JsonText.writeStrings(
                json, response.getKeysList().stream().map(JsonText::base64).toList());
          }
        });
  }

  @Override
  public void leases(LeaseLeasesResponse response) {
    printLine(
        response.getHeader(),
        json -> {
          json.name("leases").beginArray();
          for (LeaseStatus lease : response.getLeasesList()) {
            json.beginObject().name("id").value(lease.getID()).endObject();
          }
          json.endArray();
        });
  }

  @Override
  public void keepAlive(LeaseKeepAliveResponse response) {
    printLine(
        response.getHeader(),
        json -> json.name("ID").value(response.getID()).name("TTL").value(response.getTTL()));
  }

  @Override
  public void other(Message response) {
    printLine(json -> GoJsonEncoder.write(json, response));
  }

  /** As in etcdctl, a lease response has the fields of its header in the top-level object. */
  private void printLine(ResponseHeader header, JsonText.Content fields) {
    printLine(
        json -> {
          GoJsonEncoder.writeFields(json.beginObject(), header);
          fields.writeTo(json);
          json.endObject();
        });
  }

  private void printLine(JsonText.Content value) {
    out.print(GoJsonEncoder.encode(value));
    out.print('\n');
  }
}
