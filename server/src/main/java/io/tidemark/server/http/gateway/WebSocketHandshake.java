package io.tidemark.server.http.gateway;

import io.tidemark.server.http.ServerHttpRequest;
import io.tidemark.server.http.ServerHttpResponse;
import io.tidemark.server.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The opening handshake of a WebSocket (RFC 6455, section 4.2), as etcd's gateway performs it. */
final class WebSocketHandshake {
  private static final String ACCEPT_GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
  private static final String PROTOCOL_HEADER = "sec-websocket-protocol";
  private static final String OPTION_PREFIX = "grpc-metadata-tidemark-";

  /** A valid {@code Sec-WebSocket-Key}: 16 bytes in base64. */
  private static final Pattern KEY = Pattern.compile("[A-Za-z0-9+/]{22}==");

  private static final Pattern TOKEN_COOKIE = Pattern.compile("(?:^|;) *token=\"?([^;\"]*)");
  private static final Pattern TOKEN_PROTOCOL = Pattern.compile("Bearer, *(.*)");

  private WebSocketHandshake() {}

  static boolean isRequested(Map<String, String> headers) {
    return hasToken(headers, "upgrade", "websocket") && hasToken(headers, "connection", "upgrade");
  }

  /** Returns the response to an upgrade request; {@code onOpen} runs only if it is accepted. */
  static ServerHttpResponse respond(ServerHttpRequest request, Consumer<WebSocket> onOpen) {
    Map<String, String> headers = request.headers();
    if (!request.method().equals("GET")) {
      return ServerHttpResponse.methodNotAllowed("GET");
    }
    String key = headers.getOrDefault("sec-websocket-key", "");
    if (!hasToken(headers, "sec-websocket-version", "13") || !KEY.matcher(key).matches()) {
      return ServerHttpResponse.text(
          400, "a WebSocket needs Sec-WebSocket-Version 13 and a Sec-WebSocket-Key of 16 bytes\n");
    }
    Map<String, String> response = new HashMap<>();
    response.put("upgrade", "websocket");
    response.put("connection", "Upgrade");
    response.put("sec-websocket-accept", acceptValue(key));
    if (headers.getOrDefault(PROTOCOL_HEADER, "").startsWith("Bearer")) {
      response.put(PROTOCOL_HEADER, "Bearer");
    }
    return ServerHttpResponse.webSocket(response, onOpen);
  }

  /**
   * Returns the headers of the call. Browsers cannot set headers on a WebSocket, so the token comes
   * in the cookie {@code token} or else as the subprotocols {@code Bearer, <token>}. As in etcd, no
   * header is forwarded, not even {@code Authorization}, except for Tidemark's own metadata.
   */
  static Map<String, String> callHeaders(Map<String, String> headers) {
    Map<String, String> forwarded = new HashMap<>(headers);
    forwarded.keySet().removeIf(name -> !name.startsWith(OPTION_PREFIX));
    Matcher token = TOKEN_COOKIE.matcher(headers.getOrDefault("cookie", ""));
    if (!token.find()) {
      token = TOKEN_PROTOCOL.matcher(headers.getOrDefault(PROTOCOL_HEADER, ""));
      if (!token.find()) {
        return forwarded;
      }
    }
    forwarded.put("authorization", "Bearer " + token.group(1));
    return forwarded;
  }

  private static boolean hasToken(Map<String, String> headers, String name, String token) {
    return Arrays.stream(headers.getOrDefault(name, "").split(",", -1))
        .anyMatch(value -> value.trim().equalsIgnoreCase(token));
  }

  private static String acceptValue(String key) {
    try {
      byte[] input = (key + ACCEPT_GUID).getBytes(StandardCharsets.US_ASCII);
      return Base64.getEncoder().encodeToString(MessageDigest.getInstance("SHA-1").digest(input));
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("SHA-1 is not available", e);
    }
  }
}
