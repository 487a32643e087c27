package io.tidemark.server.rpc;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientOptions;
import io.tidemark.common.flow.Flow;
import java.util.function.Supplier;

/** Determines the client and the options of a call. Called on event loops; must not block. */
@FunctionalInterface
public interface CallClassifier {
  /** Treats each connection as a client, and grants the options that it requests. */
  CallClassifier BY_CONNECTION =
      (headers, attributes, requested) ->
          new Classification(CallAttributes.connectionAccount(attributes), () -> requested);

  /**
   * Classifies a call. It does not reject invalid credentials, which the call's handler does.
   *
   * @param requested the options in the call's metadata
   */
  Classification classify(Metadata headers, Attributes attributes, ClientOptions requested);

  /**
   * The client and the options of a call.
   *
   * @param options returns the options that are currently in effect. Only the priority can differ
   *     from the requested options.
   */
  record Classification(ClientAccount client, Supplier<ClientOptions> options) {
    public Flow flow() {
      return new Flow(client, options.get().priorityOrDefault());
    }
  }
}
