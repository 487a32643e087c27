package io.tidemark.ctl.client;

import io.tidemark.ctl.cli.CommandException;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * One client endpoint of the cluster.
 *
 * @param text the endpoint as the user wrote it
 * @param host the host name or IP address, without brackets, or the path of a Unix socket
 * @param port 1 to 65,535, or 0 for a Unix socket
 * @param tls whether the scheme is {@code https} or {@code unixs}
 * @param plaintext whether the scheme is {@code http://}
 */
public record ClientEndpoint(String text, String host, int port, boolean tls, boolean plaintext) {
  private static final int MAX_PORT = 65_535;
  private static final Pattern UNIX = Pattern.compile("unix(s?):(?://)?(.+)");
  private static final Pattern TCP =
      Pattern.compile("(?i)(?:(https?)://)?(?:\\[(.+)]|([^/]*)):(\\d{1,5})(?:[/?].*)?");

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
    Matcher unix = UNIX.matcher(text);
    if (unix.matches()) {
      return new ClientEndpoint(text, unix.group(2), 0, !unix.group(1).isEmpty(), false);
    }
    if (text.contains("@")) {
      throw CommandException.badArguments("an endpoint cannot hold credentials; use --user");
    }
    Matcher tcp = TCP.matcher(text);
    if (!tcp.matches()) {
      throw CommandException.badArguments("endpoint \"" + text + "\" is not host:port or a URL");
    }
    int port = Integer.parseInt(tcp.group(4));
    if (port == 0 || port > MAX_PORT) {
      throw CommandException.badArguments("endpoint \"" + text + "\" has no valid port");
    }
    String host = tcp.group(2) != null ? tcp.group(2).replaceFirst("%25(?=.)", "%") : tcp.group(3);
    return new ClientEndpoint(
        text,
        host.isEmpty() ? "localhost" : host,
        port,
        "https".equalsIgnoreCase(tcp.group(1)),
        "http".equalsIgnoreCase(tcp.group(1)));
  }

  boolean isUnix() {
    return port == 0;
  }

  /** Formats endpoints as Go formats a slice. */
  public static String format(List<ClientEndpoint> endpoints) {
    return endpoints.stream().map(ClientEndpoint::text).collect(Collectors.joining(" ", "[", "]"));
  }

  /**
   * Returns {@code host:port}, with an IPv6 address in brackets. As in etcd, the file name of a
   * Unix socket is the name that its certificate must have.
   */
  public String authority() {
    if (isUnix()) {
      return host.substring(host.lastIndexOf('/') + 1).replaceAll("[^\\w.:-]", "-");
    }
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }
}
