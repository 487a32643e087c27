package io.tidemark.server.rpc;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.server.flow.ClientConnection;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Assigns a connection to the first user that makes a call on it, before any handler has seen that
 * call. Until then, it belongs to the client of calls without credentials.
 */
public final class ConnectionOwners {
  private static final List<Metadata.Key<String>> CREDENTIALS =
      Stream.of("token", "authorization", "grpcgateway-accept")
          .map(name -> Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER))
          .toList();

  private ConnectionOwners() {}

  /**
   * Examines a gRPC call.
   *
   * @param header returns the value of a header, given its lower-case name, or null
   */
  public static void onCall(
      MethodRegistry methods,
      ClientConnection connection,
      Function<String, @Nullable CharSequence> header,
      Attributes attributes) {
    if (connection.hasUser()) {
      return;
    }
    Metadata metadata = new Metadata();
    for (Metadata.Key<String> key : CREDENTIALS) {
      CharSequence value = header.apply(key.name());
      if (value != null) {
        metadata.put(key, value.toString());
      }
    }
    ClientAccount client = methods.client(metadata, attributes);
    if (client != connection.memory().client()) {
      connection.memory().setClient(client);
    }
  }

  /**
   * Like {@link #onCall}, for an HTTP request, whose metadata has the gateway's prefix. Also labels
   * the connections of the web console.
   */
  public static void onHttpRequest(
      MethodRegistry methods,
      ClientConnection connection,
      Function<String, @Nullable CharSequence> header) {
    if (header.apply("tidemark-console") != null) {
      connection.account().setLabel("console");
    }
    onCall(
        methods,
        connection,
        name -> header.apply(name.equals("authorization") ? name : "grpc-metadata-" + name),
        Attributes.newBuilder().set(CallAttributes.ACCOUNT, connection.account()).build());
  }
}
