package io.tidemark.server.rpc;

import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import java.util.Locale;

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
    StringBuilder code = new StringBuilder();
    for (String word : Status.fromCodeValue(error.code()).getCode().name().split("_", -1)) {
      code.append(word.charAt(0)).append(word.substring(1).toLowerCase(Locale.ROOT));
    }
    return "rpc error: code = " + code + " desc = " + error.message();
  }

  static Status tooLarge(int size, int max) {
    return Status.RESOURCE_EXHAUSTED.withDescription(
        "grpc: received message larger than max (" + size + " vs. " + max + ")");
  }

  static Status malformed(String detail) {
    return Status.INTERNAL.withDescription("grpc: error unmarshalling request: " + detail);
  }
}
