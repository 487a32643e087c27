package io.tidemark.clusterconfig.tls;

import io.tidemark.clusterconfig.tls.CertificateVerifier.Usage;
import java.math.BigInteger;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Accepts certificates that chain to a trusted CA, are not revoked and have an allowed name; a
 * server's must also match the host that was dialed, unless it is pinned. The policy may be
 * replaced at any time, and each check uses one policy throughout. Thread-safe.
 */
final class ReloadingTrustManager extends X509ExtendedTrustManager {
  /**
   * The rules that a certificate is checked against.
   *
   * @param verifier verifies the chain; null (for auto TLS) skips chain and host name verification
   * @param acceptedIssuers the CAs listed in the TLS certificate request
   * @param revokedSerials serial numbers of revoked certificates
   * @param allowedCommonNames the subject's common name must be one of these; empty allows all
   * @param allowedHostnames one of these must match a subject alternative name; empty allows all
   * @param pinned server certificates that need not name the host; all other checks apply to them
   */
  record Policy(
      @Nullable CertificateVerifier verifier,
      List<X509Certificate> acceptedIssuers,
      Set<BigInteger> revokedSerials,
      List<String> allowedCommonNames,
      List<String> allowedHostnames,
      Set<X509Certificate> pinned) {}

  private volatile Policy policy;

  ReloadingTrustManager(Policy policy) {
    this.policy = policy;
  }

  void update(Policy next) {
    policy = next;
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    checkClientTrusted(chain, type);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    checkClientTrusted(chain, type);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check(chain, Usage.CLIENT_AUTH, null, policy);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    check(chain, Usage.SERVER_AUTH, dialedHost(engine.getPeerHost()), policy);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    String host = dialedHost(((SSLSocket) socket).getHandshakeSession().getPeerHost());
    check(chain, Usage.SERVER_AUTH, host, policy);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check(chain, Usage.SERVER_AUTH, null, policy);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return policy.acceptedIssuers().toArray(new X509Certificate[0]);
  }

  /**
   * Strips the port, which gRPC leaves on a host that {@link java.net.URI} cannot parse, such as
   * {@code etcd_1}. Returns "" for an unknown host, which matches no certificate.
   */
  private static String dialedHost(@Nullable String peerHost) {
    return peerHost == null ? "" : peerHost.replaceFirst("^([^:]+):\\d+$", "$1");
  }

  private static void check(
      X509Certificate[] chain, Usage usage, @Nullable String host, Policy policy)
      throws CertificateException {
    CertificateVerifier verifier = policy.verifier();
    if (verifier != null) {
      verifier.verify(chain, usage);
      if (host != null
          && !policy.pinned().contains(chain[0])
          && !SubjectNames.matchesHost(chain[0], host)) {
        throw CertificateVerifier.failure(
            "certificate is not valid for " + host + "; add it to the subject alternative names");
      }
    }
    for (X509Certificate certificate : chain) {
      if (policy.revokedSerials().contains(certificate.getSerialNumber())) {
        throw new CertificateException(
            "transport: certificate serial "
                + certificate.getSerialNumber().toString(16)
                + " revoked");
      }
    }
    if (!hasAllowedName(chain[0], policy)) {
      throw new CertificateException("client certificate authentication failed");
    }
  }

  private static boolean hasAllowedName(X509Certificate certificate, Policy policy) {
    if (!policy.allowedCommonNames().isEmpty()) {
      return SubjectNames.commonName(certificate)
          .filter(policy.allowedCommonNames()::contains)
          .isPresent();
    }
    return policy.allowedHostnames().isEmpty()
        || policy.allowedHostnames().stream()
            .anyMatch(host -> SubjectNames.matchesHost(certificate, host));
  }
}
