package io.tidemark.clusterconfig.types;

import java.net.URI;

/**
 * The host and port of a URL. This class parses the URL authority itself because {@link
 * URI#getHost} returns null for names with an underscore, which container networks use.
 *
 * @param host host name or IP address, without brackets; empty if absent
 * @param port 0 to 65,535, or -1 if absent
 */
public record HostPort(String host, int port) {
  private static final int MAX_PORT = 65_535;

  /**
   * Extracts the host and port. Never throws: a missing host is empty, and a missing or invalid
   * port is -1.
   */
  public static HostPort of(URI url) {
    String authority = url.getRawAuthority() == null ? "" : url.getRawAuthority();
    authority = authority.substring(authority.indexOf('@') + 1);
    int colon = authority.endsWith("]") ? -1 : authority.lastIndexOf(':');
    String host = colon < 0 ? authority : authority.substring(0, colon);
    if (host.startsWith("[") && host.endsWith("]")) {
      // The zone of an IPv6 address follows an escaped percent sign (RFC 6874).
      host = host.substring(1, host.length() - 1).replaceFirst("%25(?=.)", "%");
    }
    return new HostPort(host, colon < 0 ? -1 : parsePort(authority.substring(colon + 1)));
  }

  private static int parsePort(String text) {
    if (text.isEmpty() || text.length() > 5 || !text.chars().allMatch(c -> c >= '0' && c <= '9')) {
      return -1;
    }
    int port = Integer.parseInt(text);
    return port <= MAX_PORT ? port : -1;
  }
}
