package io.tidemark.server.rpc;

import com.google.common.base.CaseFormat;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.common.flow.Limit;
import org.jspecify.annotations.Nullable;

/**
 * Converts errors to the gRPC statuses that etcd clients match: code and message, without details.
 */
public final class RpcStatus {
  /** The status for a response that would exceed the memory limit for a single response. */
  public static final Status RESPONSE_TOO_LARGE =
      Status.RESOURCE_EXHAUSTED.withDescription("etcdserver: response is too large");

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

  /** Returns the resource limit that an error of a handler reports, or null if there is none. */
  static @Nullable Limit limitOf(EtcdError error) {
    return switch (error) {
      case TOO_MANY_REQUESTS -> Limit.PENDING_WORK;
      case NO_SPACE -> Limit.STORAGE_QUOTA;
      case PREFIX_BYTES_EXCEEDED, PREFIX_KEYS_EXCEEDED -> Limit.PREFIX_QUOTA;
      case LEASE_QUOTA_EXCEEDED,
          AUTH_QUOTA_EXCEEDED,
          MEMBER_QUOTA_EXCEEDED,
          LONG_KEY_QUOTA_EXCEEDED ->
          Limit.MEMORY_QUOTA;
      case TXN_KEEPS_TOO_MUCH,
          TXN_SCANS_TOO_MUCH,
          LEASE_CHECK_TOO_LARGE,
          REQUEST_TOO_LARGE,
          TOO_MANY_OPS ->
          Limit.WRITE_SIZE;
      default -> null;
    };
  }

  static Status tooLarge(int size, int max) {
    return Status.RESOURCE_EXHAUSTED.withDescription(
        "grpc: received message larger than max (" + size + " vs. " + max + ")");
  }

  static Status malformed(String detail) {
    return Status.INTERNAL.withDescription("grpc: error unmarshalling request: " + detail);
  }
}
