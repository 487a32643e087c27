package io.tidemark.server.rpc;

import com.google.protobuf.MessageLite;
import io.tidemark.api.errors.EtcdError;
import org.jspecify.annotations.Nullable;

/** Decides which RPCs this member currently accepts. Called from any thread; must not block. */
@FunctionalInterface
public interface CallFilter {
  /** Accepts every call. */
  CallFilter ALLOW_ALL = (method, request) -> null;

  /**
   * Returns the reason to reject a call, or null to accept it.
   *
   * @param method the full gRPC method name
   * @param request the request of a unary call; null for a stream
   */
  @Nullable EtcdError check(String method, @Nullable MessageLite request);
}
