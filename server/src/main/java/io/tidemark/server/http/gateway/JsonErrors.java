package io.tidemark.server.http.gateway;

import io.grpc.Status;
import io.tidemark.common.io.JsonText;
import io.tidemark.server.http.ServerHttpResponse;
import java.util.Objects;

/**
 * Formats errors as grpc-gateway does. Bodies contain the field names of both old and new
 * grpc-gateway releases, so that clients written for either can parse them.
 */
final class JsonErrors {
  private JsonErrors() {}

  /**
   * Returns the response for a failed unary call, or for a request rejected before its call
   * started.
   */
  static ServerHttpResponse unaryError(Status status) {
    return ServerHttpResponse.json(
        httpStatus(status.getCode()),
        JsonText.object(json -> {
          json.name("error").value(description(status));
          json.name("code").value(status.getCode().value());
          json.name("message").value(description(status));
        }));
  }

  /** Returns the response for a streaming call that failed before its first message. */
  static ServerHttpResponse streamError(Status status) {
    return ServerHttpResponse.json(httpStatus(status.getCode()), streamErrorLine(status));
  }

  /** Returns the final line of a failed stream. */
  static String streamErrorLine(Status status) {
    return JsonText.object(json -> {
      json.name("error").beginObject();
      json.name("grpc_code").value(status.getCode().value());
      json.name("http_code").value(httpStatus(status.getCode()));
      json.name("code").value(status.getCode().value());
      json.name("message").value(description(status)).endObject();
    })
        + "\n";
  }

  /** Maps a gRPC status code to an HTTP status. */
  static int httpStatus(Status.Code code) {
    return switch (code) {
      case OK -> 200;
      case INVALID_ARGUMENT, FAILED_PRECONDITION, OUT_OF_RANGE -> 400;
      case UNAUTHENTICATED -> 401;
      case PERMISSION_DENIED -> 403;
      case NOT_FOUND -> 404;
      case ALREADY_EXISTS, ABORTED -> 409;
      case RESOURCE_EXHAUSTED -> 429;
      case CANCELLED -> 499;
      case UNKNOWN, INTERNAL, DATA_LOSS -> 500;
      case UNIMPLEMENTED -> 501;
      case UNAVAILABLE -> 503;
      case DEADLINE_EXCEEDED -> 504;
    };
  }

  private static String description(Status status) {
    return Objects.requireNonNullElse(status.getDescription(), "");
  }
}
