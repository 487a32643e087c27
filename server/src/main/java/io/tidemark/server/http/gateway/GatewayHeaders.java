package io.tidemark.server.http.gateway;

import io.grpc.Metadata;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * Converts HTTP headers to gRPC metadata. {@code Authorization} keeps its name, and {@code
 * Grpc-Metadata-X} becomes {@code x}. {@code Grpc-Timeout} sets the deadline of the call.
 */
final class GatewayHeaders {
  static final long NO_TIMEOUT = -1;

  private static final String METADATA_PREFIX = "grpc-metadata-";
  private static final Pattern VALID_NAME = Pattern.compile("[0-9a-z_.-]+");
  private static final Pattern TIMEOUT = Pattern.compile("(\\d{1,8})([HMSmun])");

  private GatewayHeaders() {}

  /**
   * Returns the metadata of a call, skipping binary headers and invalid names.
   *
   * @param headers the HTTP headers, with lower-case names
   */
  static Metadata toMetadata(Map<String, String> headers) {
    Metadata metadata = new Metadata();
    headers.forEach((name, value) -> {
      if (name.equals("authorization")) {
        put(metadata, name, value);
      } else if (name.startsWith(METADATA_PREFIX)) {
        put(metadata, name.substring(METADATA_PREFIX.length()), value);
      }
    });
    return metadata;
  }

  private static void put(Metadata metadata, String name, String value) {
    if (VALID_NAME.matcher(name).matches() && !name.endsWith(Metadata.BINARY_HEADER_SUFFIX)) {
      metadata.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value);
    }
  }

  /**
   * Returns the {@code Grpc-Timeout} in nanoseconds, or {@link #NO_TIMEOUT} if the header is
   * absent.
   */
  static long timeoutNanos(Map<String, String> headers) throws BadRequestException {
    String value = headers.get("grpc-timeout");
    if (value == null) {
      return NO_TIMEOUT;
    }
    var parts = TIMEOUT.matcher(value);
    if (!parts.matches()) {
      throw new BadRequestException("invalid grpc-timeout: " + value);
    }
    return unit(parts.group(2)).toNanos(Long.parseLong(parts.group(1)));
  }

  private static TimeUnit unit(String letter) {
    return switch (letter) {
      case "H" -> TimeUnit.HOURS;
      case "M" -> TimeUnit.MINUTES;
      case "S" -> TimeUnit.SECONDS;
      case "m" -> TimeUnit.MILLISECONDS;
      case "u" -> TimeUnit.MICROSECONDS;
      default -> TimeUnit.NANOSECONDS;
    };
  }
}
