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

/** Whom a certificate speaks for. */
public final class SubjectNames {
  private static final String OCTET = "(25[0-5]|2[0-4]\\d|1?\\d?\\d)";
  private static final Pattern IPV4 = Pattern.compile(OCTET + "(\\." + OCTET + "){3}");

  private SubjectNames() {}

  /**
   * The common name of its subject. Of several it is the last in the order of encoding, which is
   * what Go, and so etcd, takes: who signs may have added it to a subject that others chose. None
   * if that one is empty, no text, or one of several in the same part.
   */
  public static Optional<String> commonName(X509Certificate certificate) {
    return commonName(certificate.getSubjectX500Principal());
  }

  static Optional<String> commonName(X500Principal subject) {
    try {
      String text = subject.getName(X500Principal.RFC2253);
      List<Rdn> parts = new LdapName(text).getRdns(); // in the order of encoding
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
   * Whether a subject alternative name matches this host name or IP address. As in Go, the common
   * name does not count. No name is resolved.
   */
  static boolean matchesHost(X509Certificate certificate, String host) {
    try {
      List<GeneralName> names = GeneralName.subjectAltNames(certificate);
      if (!isIpLiteral(host)) {
        return names.stream().anyMatch(name -> name.matchesDnsName(host));
      }
      // In brackets, a malformed IPv6 address is an error instead of a name to resolve.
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
