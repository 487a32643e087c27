package io.tidemark.clusterconfig.tls;

import io.tidemark.clusterconfig.types.HostPort;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bouncycastle.asn1.ASN1IA5String;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.NameConstraints;

/**
 * A subject alternative name or the base of a name constraint (RFC 5280, 4.2.1.6 and 4.2.1.10),
 * compared as Go's {@code crypto/x509} compares them. Methods throw {@link
 * IllegalArgumentException} for a name that is malformed. Immutable.
 */
record CertificateName(GeneralName value) {
  private static final int EMAIL = GeneralName.rfc822Name;
  private static final int DNS_NAME = GeneralName.dNSName;
  private static final int URI_NAME = GeneralName.uniformResourceIdentifier;
  private static final int IP_ADDRESS = GeneralName.iPAddress;

  /** Returns the certificate's subject alternative names, skipping unsupported types. */
  static List<CertificateName> subjectAltNames(X509Certificate certificate) {
    return extension(certificate, Extension.subjectAlternativeName, GeneralNames::getInstance)
        .stream()
        .flatMap(names -> Stream.of(names.getNames()))
        .map(CertificateName::new)
        .filter(CertificateName::isSupported)
        .toList();
  }

  /**
   * Returns the names, such as {@code example.com}, under which the CA's name constraints permit
   * (or exclude) issuing certificates.
   */
  static List<CertificateName> subtrees(X509Certificate ca, boolean permitted) {
    return extension(ca, Extension.nameConstraints, NameConstraints::getInstance)
        .map(
            permitted
                ? NameConstraints::getPermittedSubtrees
                : NameConstraints::getExcludedSubtrees)
        .stream()
        .flatMap(Stream::of)
        .map(subtree -> new CertificateName(subtree.getBase()))
        .toList();
  }

  private static <T> Optional<T> extension(
      X509Certificate certificate, ASN1ObjectIdentifier oid, Function<byte[], T> parser) {
    try {
      return Optional.ofNullable(certificate.getExtensionValue(oid.getId()))
          .map(wrapped -> parser.apply(ASN1OctetString.getInstance(wrapped).getOctets()));
    } catch (RuntimeException e) { // Bouncy Castle's exception type for bad input varies.
      throw new IllegalArgumentException("malformed extension " + oid, e);
    }
  }

  /** Returns whether Go evaluates names of this type. For example, Go ignores directory names. */
  boolean isSupported() {
    return List.of(EMAIL, DNS_NAME, URI_NAME, IP_ADDRESS).contains(value.getTagNo());
  }

  boolean isDnsName() {
    return value.getTagNo() == DNS_NAME;
  }

  boolean isHost() {
    return isDnsName() || value.getTagNo() == IP_ADDRESS;
  }

  /** Throws for a URI without a host name, which Go rejects below a constraint of any type. */
  void checkUriHost() {
    if (value.getTagNo() == URI_NAME) {
      var unused = domain();
    }
  }

  boolean hasSameType(CertificateName other) {
    return value.getTagNo() == other.value.getTagNo();
  }

  boolean matchesAddress(byte[] address) {
    return value.getTagNo() == IP_ADDRESS && Arrays.equals(address(), address);
  }

  /**
   * Returns whether this DNS name matches {@code host}. A wildcard matches exactly the whole first
   * label.
   */
  boolean matchesDnsName(String host) {
    if (!isDnsName()) {
      return false;
    }
    String pattern = text();
    String name = host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
    int dot = name.indexOf('.');
    return pattern.equalsIgnoreCase(host)
        || pattern.equalsIgnoreCase(name)
        || (dot > 0 && pattern.equalsIgnoreCase("*" + name.substring(dot)));
  }

  /**
   * Returns whether a name constraint of the same type covers this name, as {@code example.com}
   * covers {@code a.example.com}.
   */
  boolean isWithin(CertificateName subtree) {
    if (value.getTagNo() == IP_ADDRESS) {
      return isInNetwork(address(), subtree.address());
    }
    String base = subtree.text();
    String domain = domain();
    int at = base.lastIndexOf('@');
    if (value.getTagNo() == EMAIL && at >= 0) {
      return text().startsWith(base.substring(0, at + 1))
          && domain.equalsIgnoreCase(base.substring(at + 1));
    }
    base = base.toLowerCase(Locale.ROOT);
    return base.isEmpty()
        || domain.equals(base)
        || domain.endsWith(base.startsWith(".") ? base : "." + base);
  }

  /**
   * Like {@link #isWithin}, but also returns true for a wildcard that could match the constraint,
   * so that excluding {@code a.example.com} also rejects {@code *.example.com}.
   */
  boolean overlaps(CertificateName subtree) {
    return isWithin(subtree) || (value.getTagNo() == DNS_NAME && matchesDnsName(subtree.text()));
  }

  @Override
  public String toString() {
    if (value.getTagNo() != IP_ADDRESS) {
      return text();
    }
    byte[] ip = address();
    return ip.length == 4
        ? (ip[0] & 0xff) + "." + (ip[1] & 0xff) + "." + (ip[2] & 0xff) + "." + (ip[3] & 0xff)
        : HexFormat.of().formatHex(ip);
  }

  String text() {
    return new String(
        ASN1IA5String.getInstance(value.getName()).getOctets(), StandardCharsets.US_ASCII);
  }

  private byte[] address() {
    return ASN1OctetString.getInstance(value.getName()).getOctets();
  }

  /** Returns the lower-case domain part, to which name constraints apply. */
  private String domain() {
    String domain =
        switch (value.getTagNo()) {
          case EMAIL -> text().substring(text().lastIndexOf('@') + 1);
          case URI_NAME -> HostPort.of(URI.create(text())).host();
          default -> text();
        };
    // Reject a name with an empty label ("example.com.") and a URI with an IP address: they could
    // bypass a name constraint that excludes the domain.
    if (Arrays.asList(domain.split("\\.", -1)).contains("")
        || (value.getTagNo() == URI_NAME && SubjectNames.isIpLiteral(domain))) {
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
