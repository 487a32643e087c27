package io.tidemark.server.rpc;

import com.google.common.base.CaseFormat;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;

/**
 * Converts errors to the gRPC statuses that etcd clients match: code and message, without details.
 */
public final class RpcStatus {
  /** The status for a response that would exceed the memory limit for a single response. */
  public static final Status RESPONSE_TOO_LARGE =
      Status.RESOURCE_EXHAUSTED.withDescription("etcdserver: response is too large");

  /** The status of a call that succeeded, but whose response there is no memory to send. */
  static final Status RESPONSE_DISCARDED =
      Status.UNKNOWN.withDescription(
          "etcdserver: the request succeeded, but its response was discarded: the client has left too many responses unread");

  private RpcStatus() {}

  public static Status of(EtcdError error) {
    return Status.fromCodeValue(error.code()).withDescription(error.message());
  }

  /**
   * Formats an error as grpc-go prints a status. Watch responses use this format in {@code
   * cancel_reason}.
   */
  public static String toGoErrorString(EtcdError error) {
    String code = of(error).getCode().name();
    return "rpc error: code = "
        + CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, code)
        + " desc = "
        + error.message();
  }

  static Status tooLarge(int size, int max) {
    return Status.RESOURCE_EXHAUSTED.withDescription(
        "grpc: received message larger than max (" + size + " vs. " + max + ")");
  }

  static Status malformed(String detail) {
    return Status.INTERNAL.withDescription("grpc: error unmarshalling request: " + detail);
  }
}
