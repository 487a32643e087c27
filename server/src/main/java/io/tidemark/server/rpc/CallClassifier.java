package io.tidemark.server.rpc;

import com.google.protobuf.ByteString;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientOptions;
import io.tidemark.common.flow.Flow;
import io.tidemark.mvcc.model.KeyRange;
import java.util.function.Function;

/** Determines the client and the options of a call. Called on event loops; must not block. */
@FunctionalInterface
public interface CallClassifier {
  /** Treats each connection as a client, and grants the options that it requests. */
  CallClassifier BY_CONNECTION =
      (headers, attributes, requested) ->
          new Classification(CallAttributes.connectionAccount(attributes), range -> requested);

  /**
   * Classifies a call. It does not reject invalid credentials, which the call's handler does.
   *
   * @param requested the options in the call's metadata
   */
  Classification classify(Metadata headers, Attributes attributes, ClientOptions requested);

  /**
   * The client and the options of a call.
   *
   * @param options returns the options that are currently in effect for a watcher, given its range.
   *     Only the priority can differ from the requested options.
   */
  record Classification(ClientAccount client, Function<KeyRange, ClientOptions> options) {
    /** Returns the flow of a request, given its first key, which is empty if it has none. */
    public Flow flow(ByteString key) {
      return new Flow(client, options.apply(KeyRange.single(key)).priorityOrDefault());
    }
  }
}
