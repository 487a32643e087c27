package io.tidemark.server.transport;

import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.TooLongHttpContentException;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.netty.handler.timeout.ReadTimeoutException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.server.http.ServerHttpResponse;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Responses for requests that are rejected before they reach a handler, with etcd's status codes
 * and texts.
 */
final class HttpErrorResponses {
  /** The limit on the request line and headers in Go's HTTP server, and therefore in etcd. */
  static final int MAX_HEADER_BYTES = (1 << 20) + 4096;

  private static final Pattern VALID_HOST = Pattern.compile("[0-9A-Za-z!$%&'()*+,.:;=\\[\\]_~-]*");

  /**
   * The body of the 421 response for a host that is not in {@code --host-whitelist}; identical to
   * etcd's.
   */
  private static final String MISDIRECTED_MESSAGE =
      """

      etcd received your request, but the Host header was unrecognized.

      To fix this, choose one of the following options:
      - Enable TLS, then any HTTPS request will be allowed.
      - Add the hostname you want to use to the whitelist in settings.
        - e.g. etcd --host-whitelist "%s"

      This requirement has been added to help prevent "DNS Rebinding" attacks (CVE-2018-5702).

      """;

  private HttpErrorResponses() {}

  static ServerHttpResponse tooManyRequests() {
    return ServerHttpResponse.text(429, EtcdError.TOO_MANY_REQUESTS.message());
  }

  static ServerHttpResponse badRequest() {
    return ServerHttpResponse.text(400, "400 Bad Request");
  }

  /** Returns the error response for a request that failed to decode, or null if it was decoded. */
  static @Nullable ServerHttpResponse checkDecoded(FullHttpRequest request) {
    if (request.decoderResult().isSuccess()) {
      return null;
    }
    Throwable cause = request.decoderResult().cause();
    if (cause instanceof ReadTimeoutException) {
      return ServerHttpResponse.text(408, "408 Request Timeout");
    }
    if (cause instanceof TooLongHttpContentException) {
      return ServerHttpResponse.text(413, "413 Request Entity Too Large");
    }
    return cause instanceof TooLongHttpHeaderException || cause instanceof TooLongHttpLineException
        ? ServerHttpResponse.text(431, "431 Request Header Fields Too Large")
        : badRequest();
  }

  /**
   * Returns the error response for a missing, repeated or malformed Host header, or null if the
   * header is acceptable. Only HTTP/1.1 requires it.
   */
  static @Nullable ServerHttpResponse checkHostHeader(FullHttpRequest request) {
    List<String> hosts = request.headers().getAll(HttpHeaderNames.HOST);
    if (hosts.isEmpty()) {
      return request.protocolVersion().equals(HttpVersion.HTTP_1_1)
          ? ServerHttpResponse.text(400, "400 Bad Request: missing required Host header")
          : null;
    }
    if (hosts.size() > 1) {
      return badRequest();
    }
    return VALID_HOST.matcher(hosts.get(0)).matches()
        ? null
        : ServerHttpResponse.text(400, "400 Bad Request: malformed Host header");
  }

  /**
   * Returns the 421 response for a plaintext request whose host is not in {@code --host-whitelist}.
   */
  static ServerHttpResponse misdirectedRequest(@Nullable String host) {
    return ServerHttpResponse.text(
        421, MISDIRECTED_MESSAGE.formatted(HttpAccessPolicy.hostName(host)));
  }
}
