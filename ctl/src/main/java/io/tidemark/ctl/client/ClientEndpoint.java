package io.tidemark.ctl.client;

import io.tidemark.ctl.cli.CommandException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/**
 * One client endpoint of the cluster.
 *
 * @param text the endpoint as the user wrote it
 * @param host the host name or IP address, without brackets
 * @param port 1 to 65,535
 * @param tls whether the scheme is {@code https://}
 * @param plaintext whether the scheme is {@code http://}
 */
public record ClientEndpoint(String text, String host, int port, boolean tls, boolean plaintext) {
  private static final int MAX_PORT = 65_535;

  public static List<ClientEndpoint> parseAll(String list) {
    List<ClientEndpoint> endpoints =
        Arrays.stream(list.split(",", -1))
            .map(String::trim)
            .filter(item -> !item.isEmpty())
            .map(ClientEndpoint::parse)
            .toList();
    if (endpoints.isEmpty()) {
      throw CommandException.badArguments("no endpoints given");
    }
    return endpoints;
  }

  public static ClientEndpoint parse(String text) {
    boolean tls = text.startsWith("https://");
    boolean plaintext = text.startsWith("http://");
    String address = text.substring(tls ? 8 : plaintext ? 7 : 0);
    if (address.endsWith("/")) {
      address = address.substring(0, address.length() - 1);
    }
    int colon = address.lastIndexOf(':');
    if (address.contains("/") || colon <= 0 || !address.substring(colon + 1).matches("\\d{1,5}")) {
      throw CommandException.badArguments("endpoint \"" + text + "\" is not host:port or a URL");
    }
    int port = Integer.parseInt(address.substring(colon + 1));
    if (port == 0 || port > MAX_PORT) {
      throw CommandException.badArguments("endpoint \"" + text + "\" has no valid port");
    }
    String host = address.substring(0, colon);
    if (host.startsWith("[") && host.endsWith("]")) {
      host = host.substring(1, host.length() - 1);
    }
    return new ClientEndpoint(text, host, port, tls, plaintext);
  }

  /** Formats endpoints as Go formats a slice. */
  public static String format(List<ClientEndpoint> endpoints) {
    return endpoints.stream().map(ClientEndpoint::text).collect(Collectors.joining(" ", "[", "]"));
  }

  /** Returns {@code host:port}, with an IPv6 address in brackets. */
  public String authority() {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }
}
