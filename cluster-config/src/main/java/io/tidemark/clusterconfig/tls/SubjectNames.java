package io.tidemark.clusterconfig.tls;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.security.auth.x500.X500Principal;

/**
 * Extracts and matches the identities in a certificate: its common name and subject alternative
 * names.
 */
public final class SubjectNames {
  private static final String OCTET = "(25[0-5]|2[0-4]\\d|1?\\d?\\d)";
  private static final Pattern IPV4 = Pattern.compile(OCTET + "(\\." + OCTET + "){3}");

  private SubjectNames() {}

  /**
   * Returns the subject's common name (CN). If there are several, returns the last in encoding
   * order, as Go and therefore etcd do; a CA may have appended it to a subject chosen by the
   * requester. Returns empty if that CN is empty, is not a string, or shares its RDN with another
   * CN.
   */
  public static Optional<String> commonName(X509Certificate certificate) {
    return commonName(certificate.getSubjectX500Principal());
  }

  static Optional<String> commonName(X500Principal subject) {
    try {
      String text = subject.getName(X500Principal.RFC2253);
      List<Rdn> parts = new LdapName(text).getRdns(); // in encoding order
      for (int i = parts.size() - 1; i >= 0; i--) {
        Attribute names = parts.get(i).toAttributes().get("CN");
        if (names != null) {
          return names.size() == 1 && names.get() instanceof String name && !name.isEmpty()
              ? Optional.of(name)
              : Optional.empty();
        }
      }
      return Optional.empty();
    } catch (NamingException e) {
      return Optional.empty();
    }
  }

  /**
   * Returns whether a subject alternative name matches the host name or IP address. As in Go, the
   * common name is ignored. Performs no DNS lookup.
   */
  static boolean matchesHost(X509Certificate certificate, String host) {
    try {
      List<CertificateName> names = CertificateName.subjectAltNames(certificate);
      if (!isIpLiteral(host)) {
        return names.stream().anyMatch(name -> name.matchesDnsName(host));
      }
      // With brackets, a malformed IPv6 address fails instead of triggering a DNS lookup.
      String literal = host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host;
      byte[] address = InetAddress.getByName(literal).getAddress();
      return names.stream().anyMatch(name -> name.matchesAddress(address));
    } catch (IllegalArgumentException | UnknownHostException malformed) {
      return false;
    }
  }

  static boolean isIpLiteral(String host) {
    return host.contains(":") || IPV4.matcher(host).matches();
  }
}
