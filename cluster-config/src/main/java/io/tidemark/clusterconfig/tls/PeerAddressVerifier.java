package io.tidemark.clusterconfig.tls;

import io.tidemark.clusterconfig.types.DnsRecords;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Checks that a connecting peer's certificate is for the address that it connects from, so that the
 * key of another host with the same CA does not make a member. A certificate without addresses and
 * DNS names passes. Thread-safe. Compare etcd's {@code checkCertSAN}.
 *
 * @param executor runs the DNS lookups
 */
public record PeerAddressVerifier(Executor executor) {
  /** Returns a future that fails if the certificate is for other hosts. Does not block. */
  public CompletableFuture<Void> verify(X509Certificate certificate, InetAddress address) {
    try {
      List<CertificateName> hosts =
          CertificateName.subjectAltNames(certificate).stream()
              .filter(CertificateName::isHost)
              .toList();
      if (hosts.isEmpty() || hosts.stream().anyMatch(h -> h.matchesAddress(address.getAddress()))) {
        return CompletableFuture.completedFuture(null);
      }
      List<String> names =
          hosts.stream().filter(CertificateName::isDnsName).map(CertificateName::text).toList();
      return CompletableFuture.supplyAsync(() -> matches(names, address), executor)
          .thenCompose(matched ->
              matched
                  ? CompletableFuture.completedFuture(null)
                  : CompletableFuture.failedFuture(mismatch(names, address)));
    } catch (IllegalArgumentException | RejectedExecutionException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private static CertificateException mismatch(List<String> names, InetAddress address) {
    return new CertificateException(
        ("tls: \"%s\" does not match any of the certificate's IP addresses or DNSNames %s; add that"
                + " address to it, or set --peer-skip-client-san-verification")
            .formatted(address.getHostAddress(), names));
  }

  private static boolean matches(List<String> names, InetAddress address) {
    if (names.isEmpty()) {
      return false;
    }
    return names.stream().anyMatch(name -> !isWildcard(name) && resolvesTo(name, address))
        || reverseLookUp(address).stream()
            .anyMatch(host -> names.stream().anyMatch(name -> covers(name, host)));
  }

  /** As in etcd, a wildcard covers any number of labels here. */
  private static boolean covers(String name, String host) {
    String pattern = name.toLowerCase(Locale.ROOT);
    String actual = host.toLowerCase(Locale.ROOT);
    return isWildcard(pattern) ? actual.endsWith(pattern.substring(1)) : actual.equals(pattern);
  }

  private static boolean isWildcard(String name) {
    return name.startsWith("*.");
  }

  private static boolean resolvesTo(String name, InetAddress address) {
    // The JDK reads 127.1 as an address, and Go does not.
    if (name.matches("[\\d.]+") && !SubjectNames.isIpLiteral(name)) {
      return false;
    }
    try {
      return List.of(InetAddress.getAllByName(name)).contains(address);
    } catch (UnknownHostException e) {
      return false;
    }
  }

  /**
   * The system's resolver knows the hosts file, but returns only one name, whereas a pod has a PTR
   * record for each of its services.
   */
  private static List<String> reverseLookUp(InetAddress address) {
    List<String> hosts = new ArrayList<>();
    String canonical = address.getCanonicalHostName();
    if (!SubjectNames.isIpLiteral(canonical)) {
      hosts.add(canonical);
    }
    try {
      if (!address.isLoopbackAddress()) {
        hosts.addAll(DnsRecords.pointers(address));
      }
    } catch (IOException e) {
      // The peer is rejected unless another name matches, and connects again.
    }
    return hosts;
  }
}
