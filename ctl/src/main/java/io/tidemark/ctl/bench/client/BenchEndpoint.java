package io.tidemark.ctl.bench.client;

import java.util.Arrays;
import java.util.List;

/** Where a member takes client calls, and how a load gets in there. */
public record BenchEndpoint(String host, int port, BenchCredentials credentials) {
  private static final String SCHEME = "http://";

  public BenchEndpoint {
    if (host.isEmpty() || port < 1 || port > 65535) {
      throw new IllegalArgumentException("not an endpoint: " + host + ":" + port);
    }
  }

  /** In plain text, as nobody. */
  public BenchEndpoint(String host, int port) {
    this(host, port, BenchCredentials.PLAINTEXT);
  }

  /** The same place, entered otherwise. */
  public BenchEndpoint withCredentials(BenchCredentials newCredentials) {
    return new BenchEndpoint(host, port, newCredentials);
  }

  /** Reads {@code host:port} or {@code http://host:port}. */
  public static BenchEndpoint parse(String text) {
    String address = text.startsWith(SCHEME) ? text.substring(SCHEME.length()) : text;
    int colon = address.lastIndexOf(':');
    if (address.contains("/") || colon < 1) {
      throw new IllegalArgumentException("not an endpoint (host:port): " + text);
    }
    try {
      return new BenchEndpoint(
          address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("not an endpoint (host:port): " + text, e);
    }
  }

  /** Reads a comma list; at least one. */
  public static List<BenchEndpoint> parseList(String text) {
    return Arrays.stream(text.split(",", -1)).map(String::trim).map(BenchEndpoint::parse).toList();
  }

  @Override
  public String toString() {
    return host + ":" + port;
  }
}
