package io.tidemark.ctl.command.cluster;

import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import com.google.protobuf.util.JsonFormat;
import io.tidemark.ctl.client.ClientEndpoint;
import io.tidemark.ctl.client.EndpointHttpClient;
import io.tidemark.ctl.client.GlobalOptions;
import io.tidemark.ctl.output.EndpointStatus;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Fetches a member's replication lag, which etcd's Status RPC does not report, from {@code GET
 * /tidemark/status}. The lag is null for servers that do not serve this path, such as etcd.
 */
public final class LagClient {
  private LagClient() {}

  static EndpointStatus.@Nullable Lag fetchLag(GlobalOptions options, ClientEndpoint endpoint) {
    String body = new EndpointHttpClient(options).get(endpoint, "/tidemark/status");
    try {
      return body == null ? null : parse(body);
    } catch (IOException malformed) {
      return null;
    }
  }

  public static EndpointStatus.@Nullable Lag parse(String json) throws IOException {
    Struct.Builder response = Struct.newBuilder();
    JsonFormat.parser().merge(json, response);
    Long leaderCommit = longField(response, "leaderCommitIndex");
    Long applied = longField(response, "appliedIndex");
    Long age = longField(response, "leaderCommitAgeMillis");
    Long appliedRevision = longField(response, "appliedRevision");
    Long dispatchedRevision = longField(response, "dispatchedRevision");
    return leaderCommit == null
            || applied == null
            || age == null
            || appliedRevision == null
            || dispatchedRevision == null
        ? null
        : new EndpointStatus.Lag(
            appliedRevision,
            dispatchedRevision,
            leaderCommit,
            Math.max(0, leaderCommit - applied),
            age);
  }

  private static @Nullable Long longField(Struct.Builder response, String name) {
    Value value = response.getFieldsOrDefault(name, Value.getDefaultInstance());
    return switch (value.getKindCase()) {
      case NUMBER_VALUE -> Long.valueOf((long) value.getNumberValue());
      case STRING_VALUE ->
          value.getStringValue().matches("-?\\d{1,18}")
              ? Long.valueOf(value.getStringValue())
              : null;
      default -> null;
    };
  }
}
