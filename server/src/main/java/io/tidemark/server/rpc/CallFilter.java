package io.tidemark.server.rpc;

import com.google.protobuf.MessageLite;
import io.grpc.Metadata;
import io.tidemark.api.errors.EtcdError;
import org.jspecify.annotations.Nullable;

/** Decides which RPCs this member currently accepts. Called from any thread; must not block. */
@FunctionalInterface
public interface CallFilter {
  /** Accepts every call. */
  CallFilter ALLOW_ALL = (method, headers, request) -> null;

  /**
   * Returns the reason to reject a call, or null to accept it.
   *
   * @param method the full gRPC method name
   * @param headers the metadata of the call
   * @param request the request of a unary call; null for a stream
   */
  @Nullable EtcdError check(String method, Metadata headers, @Nullable MessageLite request);

  /** Returns a filter that passes the calls that this one accepts on to {@code next}. */
  default CallFilter andThen(CallFilter next) {
    return (method, headers, request) -> {
      EtcdError rejection = check(method, headers, request);
      return rejection != null ? rejection : next.check(method, headers, request);
    };
  }
}
