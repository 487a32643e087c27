package io.tidemark.tools.bench.client;

import java.util.Arrays;
import java.util.List;

/** A member's client address. */
public record BenchEndpoint(String host, int port) {
  private static final String SCHEME = "http://";

  public BenchEndpoint {
    if (host.isEmpty() || port < 1 || port > 65535) {
      throw new IllegalArgumentException("invalid endpoint: " + host + ":" + port);
    }
  }

  /** Parses {@code host:port} or {@code http://host:port}. */
  public static BenchEndpoint parse(String text) {
    String address = text.startsWith(SCHEME) ? text.substring(SCHEME.length()) : text;
    int colon = address.lastIndexOf(':');
    if (address.contains("/") || colon < 1) {
      throw new IllegalArgumentException("invalid endpoint, expected host:port: " + text);
    }
    try {
      return new BenchEndpoint(
          address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("invalid endpoint, expected host:port: " + text, e);
    }
  }

  /** Parses a comma-separated list of at least one endpoint. */
  public static List<BenchEndpoint> parseList(String text) {
    return Arrays.stream(text.split(",", -1)).map(String::trim).map(BenchEndpoint::parse).toList();
  }

  @Override
  public String toString() {
    return host + ":" + port;
  }
}
