package io.tidemark.server.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/** Receives the outcome of every request. Called from any thread; must not block. */
@FunctionalInterface
public interface CallAuditor {
  /**
   * Called once for a request, before its call is closed. A server stream is reported at its first
   * response, because its client decides when it ends.
   *
   * @param response the first response, if there is one
   */
  void onOutcome(Call call, Status status, @Nullable ByteString response);

  /**
   * A request and its origin.
   *
   * @param method the full name of the gRPC method
   * @param headers the call's metadata, or at least its credentials
   * @param user the user as whom the request was authorized, which is empty if anonymous; null if
   *     only the credentials tell
   */
  record Call(
      String method,
      Message request,
      Metadata headers,
      Attributes attributes,
      @Nullable String user) {}
}
