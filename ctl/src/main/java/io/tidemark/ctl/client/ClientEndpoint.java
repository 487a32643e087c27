package io.tidemark.ctl.client;

import io.tidemark.ctl.cli.CommandException;
import java.util.Arrays;
import java.util.List;

/**
 * One address of the cluster.
 *
 * @param given as the user wrote it
 * @param host name or address, without brackets
 * @param port 1 to 65,535
 * @param tls whether the user asked for TLS by {@code https://}
 * @param plain whether the user asked for plain text by {@code http://}
 */
public record ClientEndpoint(String given, String host, int port, boolean tls, boolean plain) {
  private static final int MAX_PORT = 65_535;

  public static List<ClientEndpoint> parseAll(String text) {
    List<ClientEndpoint> endpoints =
        Arrays.stream(text.split(",", -1))
            .map(String::trim)
            .filter(item -> !item.isEmpty())
            .map(ClientEndpoint::parse)
            .toList();
    if (endpoints.isEmpty()) {
      throw CommandException.badArguments("no endpoints given");
    }
    return endpoints;
  }

  public static ClientEndpoint parse(String given) {
    boolean tls = given.startsWith("https://");
    boolean plain = given.startsWith("http://");
    String address = given.substring(tls ? 8 : plain ? 7 : 0);
    if (address.endsWith("/")) {
      address = address.substring(0, address.length() - 1);
    }
    int colon = address.lastIndexOf(':');
    if (address.contains("/") || colon <= 0 || !address.substring(colon + 1).matches("\\d{1,5}")) {
      throw CommandException.badArguments("endpoint \"" + given + "\" is not host:port or a URL");
    }
    int port = Integer.parseInt(address.substring(colon + 1));
    if (port == 0 || port > MAX_PORT) {
      throw CommandException.badArguments("endpoint \"" + given + "\" has no valid port");
    }
    String host = address.substring(0, colon);
    if (host.startsWith("[") && host.endsWith("]")) {
      host = host.substring(1, host.length() - 1);
    }
    return new ClientEndpoint(given, host, port, tls, plain);
  }

  /** Host and port as an authority of a URL. */
  public String authority() {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }
}
