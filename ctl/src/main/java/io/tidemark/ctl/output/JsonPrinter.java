package io.tidemark.ctl.output;

import com.google.gson.stream.JsonWriter;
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
import io.tidemark.api.mvccpb.Event;
import io.tidemark.backup.SnapshotFileReader.FileStatus;
import io.tidemark.common.json.JsonText;
import io.tidemark.ctl.cli.GoFormat;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;

/** The {@code json} output format: one line per response, compatible with etcdctl's JSON. */
public final class JsonPrinter implements Printer {
  private final PrintStream out;

  public JsonPrinter(PrintStream out) {
    this.out = out;
  }

  @Override
  public void put(PutResponse response) {
    printLine(response);
  }

  @Override
  public void range(RangeResponse response) {
    printLine(response);
  }

  @Override
  public void delete(DeleteRangeResponse response) {
    printLine(response);
  }

  @Override
  public void txn(TxnResponse response) {
    printLine(response);
  }

  @Override
  public void compaction(CompactionResponse response, long revision) {
    printLine(response);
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
          json.name("Created").value(response.getCreated()).endObject();
        });
    out.flush();
  }

  @Override
  public void memberList(MemberListResponse response) {
    printLine(response);
  }

  @Override
  public void memberChange(Message response, String message) {
    printLine(response);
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
  public void authChange(Message response, ResponseHeader header, String message) {
    printLine(response);
  }

  @Override
  public void roleGet(AuthRoleGetResponse response, String name) {
    printLine(response);
  }

  @Override
  public void userGet(AuthUserGetResponse response, String name) {
    printLine(response);
  }

  @Override
  public void nameList(Message response, ResponseHeader header, String field, List<String> names) {
    printLine(response);
  }

  @Override
  public void authStatus(AuthStatusResponse response) {
    printLine(response);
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

  private void printLine(Message message) {
    printLine(json -> GoJsonEncoder.write(json, message));
  }

  private void printLine(JsonText.Content value) {
    out.print(GoJsonEncoder.encode(value));
    out.print('\n');
  }
}
