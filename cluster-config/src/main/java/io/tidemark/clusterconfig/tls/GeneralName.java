package io.tidemark.clusterconfig.tls;

import io.tidemark.clusterconfig.types.HostPort;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * A subject alternative name or the base of a name constraint (RFC 5280, 4.2.1.6 and 4.2.1.10),
 * compared as Go's {@code crypto/x509} compares them. Methods throw {@link
 * IllegalArgumentException} for a name that is malformed. Immutable.
 */
record GeneralName(Der value) {
  static final String SUBJECT_ALT_NAME_OID = "2.5.29.17";

  private static final int EMAIL = 0x81;
  private static final int DNS_NAME = 0x82;
  private static final int URI_NAME = 0x86;
  private static final int IP_ADDRESS = 0x87;

  /** Returns the certificate's subject alternative names, skipping unsupported types. */
  static List<GeneralName> subjectAltNames(X509Certificate certificate) {
    return Der.extension(certificate, SUBJECT_ALT_NAME_OID).stream()
        .map(GeneralName::new)
        .filter(GeneralName::isSupported)
        .toList();
  }

  /** Returns whether Go evaluates names of this type. For example, Go ignores directory names. */
  boolean isSupported() {
    return List.of(EMAIL, DNS_NAME, URI_NAME, IP_ADDRESS).contains(value.tag());
  }

  boolean hasSameType(GeneralName other) {
    return value.tag() == other.value.tag();
  }

  boolean matchesAddress(byte[] address) {
    return value.tag() == IP_ADDRESS && Arrays.equals(value.content(), address);
  }

  /**
   * Returns whether this DNS name matches {@code host}. A wildcard matches exactly the whole first
   * label.
   */
  boolean matchesDnsName(String host) {
    if (value.tag() != DNS_NAME) {
      return false;
    }
    String pattern = text();
    String name = host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
    int dot = name.indexOf('.');
    return pattern.equalsIgnoreCase(host)
        || pattern.equalsIgnoreCase(name)
        || (dot > 0 && pattern.equalsIgnoreCase("*" + name.substring(dot)));
  }

  /** Returns whether this name is in the subtree of a constraint of the same type. */
  boolean isWithin(GeneralName subtree) {
    if (value.tag() == IP_ADDRESS) {
      return isInNetwork(value.content(), subtree.value.content());
    }
    String base = subtree.text();
    String domain = domain();
    int at = base.lastIndexOf('@');
    if (value.tag() == EMAIL && at >= 0) {
      return text().startsWith(base.substring(0, at + 1))
          && domain.equalsIgnoreCase(base.substring(at + 1));
    }
    base = base.toLowerCase(Locale.ROOT);
    return base.isEmpty()
        || domain.equals(base)
        || domain.endsWith(base.startsWith(".") ? base : "." + base);
  }

  /**
   * Like {@link #isWithin}, but also returns true for a wildcard name that matches the subtree's
   * base.
   */
  boolean overlaps(GeneralName subtree) {
    return isWithin(subtree) || matchesDnsName(subtree.text());
  }

  @Override
  public String toString() {
    if (value.tag() != IP_ADDRESS) {
      return text();
    }
    byte[] ip = value.content();
    return ip.length == 4
        ? (ip[0] & 0xff) + "." + (ip[1] & 0xff) + "." + (ip[2] & 0xff) + "." + (ip[3] & 0xff)
        : HexFormat.of().formatHex(ip);
  }

  private String text() {
    return new String(value.content(), StandardCharsets.US_ASCII);
  }

  /** Returns the lower-case domain part, to which name constraints apply. */
  private String domain() {
    String domain =
        switch (value.tag()) {
          case EMAIL -> text().substring(text().lastIndexOf('@') + 1);
          case URI_NAME -> HostPort.of(URI.create(text())).host();
          default -> text();
        };
    // A name with an empty label, or a URI with an IP address, could bypass an excluded subtree.
    if (Arrays.asList(domain.split("\\.", -1)).contains("")
        || (value.tag() == URI_NAME && SubjectNames.isIpLiteral(domain))) {
      throw new IllegalArgumentException("name \"" + this + "\" cannot be matched to constraints");
    }
    return domain.toLowerCase(Locale.ROOT);
  }

  /**
   * Returns whether {@code address} is in {@code network}, which is an address followed by its
   * mask.
   */
  private static boolean isInNetwork(byte[] address, byte[] network) {
    return network.length == 2 * address.length
        && IntStream.range(0, address.length)
            .allMatch(i -> ((address[i] ^ network[i]) & network[address.length + i]) == 0);
  }
}
