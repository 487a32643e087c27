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
import io.tidemark.api.mvccpb.Event;
import io.tidemark.backup.SnapshotFileReader.FileStatus;
import io.tidemark.ctl.cli.GoFormat;
import java.io.PrintStream;
import java.util.List;
import java.util.stream.Collectors;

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
    String events =
        response.getEventsCount() == 0
            ? "null"
            : response.getEventsList().stream()
                .map(JsonPrinter::toJson)
                .collect(Collectors.joining(",", "[", "]"));
    printLine(
        "{\"Header\":"
            + GoJsonEncoder.encode(response.getHeader())
            + ",\"Events\":"
            + events
            + ",\"CompactRevision\":"
            + response.getCompactRevision()
            + ",\"Canceled\":"
            + response.getCanceled()
            + ",\"Created\":"
            + response.getCreated()
            + "}");
    out.flush();
  }

  private static String toJson(Event event) {
    return GoJsonEncoder.encode(event);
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
        endpoints.stream().map(JsonPrinter::status).collect(Collectors.joining(",", "[", "]")));
  }

  private static String status(EndpointStatus endpoint) {
    EndpointStatus.Lag lag = endpoint.lag();
    return "{\"Endpoint\":"
        + GoJsonEncoder.quote(endpoint.endpoint())
        + ",\"Status\":"
        + GoJsonEncoder.encode(endpoint.status())
        + (lag == null
            ? ""
            : ",\"Lag\":{\"appliedRevision\":"
                + lag.appliedRevision()
                + ",\"dispatchedRevision\":"
                + lag.dispatchedRevision()
                + ",\"leaderCommit\":"
                + lag.leaderCommit()
                + ",\"entries\":"
                + lag.entries()
                + ",\"ageMillis\":"
                + lag.ageMillis()
                + "}")
        + "}";
  }

  @Override
  public void endpointHealth(List<EndpointHealth> endpoints) {
    printLine(
        endpoints.stream().map(JsonPrinter::health).collect(Collectors.joining(",", "[", "]")));
  }

  private static String health(EndpointHealth health) {
    return "{\"endpoint\":"
        + GoJsonEncoder.quote(health.endpoint())
        + ",\"health\":"
        + health.isHealthy()
        + ",\"took\":"
        + GoJsonEncoder.quote(GoFormat.formatDuration(health.took()))
        + (health.isHealthy() ? "" : ",\"error\":" + GoJsonEncoder.quote(health.error()))
        + "}";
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
        "{\"hash\":%d,\"revision\":%d,\"totalKey\":%d,\"totalSize\":%d,\"version\":%s}"
            .formatted(
                status.hash(),
                status.revision(),
                status.totalKeys(),
                status.totalSize(),
                GoFormat.quote(status.version())));
  }

  private void printLine(Message message) {
    printLine(GoJsonEncoder.encode(message));
  }

  private void printLine(String text) {
    out.print(text);
    out.print('\n');
  }
}
