package io.tidemark.clusterconfig.tls;

import java.math.BigInteger;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Whom a port believes: certificates that its authorities signed, that are not revoked and carry an
 * allowed name. The rules may be replaced at any time; each check uses those of its moment.
 * Thread-safe.
 */
final class ReloadingTrustManager extends X509ExtendedTrustManager {
  /**
   * The rules.
   *
   * @param delegate the check of the signatures
   * @param revokedSerials serial numbers
   * @param allowedCommonNames one of them must be the subject's; empty = any
   * @param allowedHostnames one of them must be an alternative name; empty = any
   */
  record Policy(
      X509ExtendedTrustManager delegate,
      Set<BigInteger> revokedSerials,
      List<String> allowedCommonNames,
      List<String> allowedHostnames) {}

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
    Policy current = policy;
    current.delegate().checkClientTrusted(chain, type, engine);
    check(chain, current);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    Policy current = policy;
    current.delegate().checkClientTrusted(chain, type, socket);
    check(chain, current);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    Policy current = policy;
    current.delegate().checkClientTrusted(chain, type);
    check(chain, current);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    Policy current = policy;
    current.delegate().checkServerTrusted(chain, type, engine);
    check(chain, current);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    Policy current = policy;
    current.delegate().checkServerTrusted(chain, type, socket);
    check(chain, current);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    Policy current = policy;
    current.delegate().checkServerTrusted(chain, type);
    check(chain, current);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return policy.delegate().getAcceptedIssuers();
  }

  private static void check(X509Certificate[] chain, Policy policy) throws CertificateException {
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
