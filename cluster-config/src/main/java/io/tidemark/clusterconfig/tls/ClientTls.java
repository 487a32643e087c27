package io.tidemark.clusterconfig.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Creates key and trust managers for a short-lived client, with the same rules as a member's ports.
 * The files are read once, and the methods block on file I/O.
 */
public final class ClientTls {
  private ClientTls() {}

  /**
   * Returns a key manager that presents the chain in {@code certFile}, regardless of which CAs the
   * server requests.
   */
  public static X509ExtendedKeyManager keyManager(Path certFile, Path keyFile)
      throws IOException, GeneralSecurityException {
    KeyMaterial material = KeyMaterial.read(certFile, keyFile);
    return new ReloadingKeyManager(material, material);
  }

  /**
   * Returns a trust manager that verifies the server's chain and host name.
   *
   * @param caFile the trusted CAs; null for the operating system's CAs
   */
  public static X509ExtendedTrustManager trustManager(@Nullable Path caFile)
      throws IOException, GeneralSecurityException {
    return trustManager(
        caFile == null ? SystemRoots.read(System.getenv()) : List.of(CertificateFile.read(caFile)),
        Set.of());
  }

  private static X509ExtendedTrustManager trustManager(
      List<X509Certificate> roots, Set<X509Certificate> pinned) {
    return new ReloadingTrustManager(
        new ReloadingTrustManager.Policy(
            new CertificateVerifier(roots), List.of(), Set.of(), List.of(), List.of(), pinned));
  }

  /**
   * Like {@link #trustManager(Path)}, but accepts a server under any host name if its own
   * certificate is self-signed and is, byte for byte, in {@code caFile}. The certificate of etcd's
   * {@code --auto-tls} names only the listen address, such as 0.0.0.0. All other checks still
   * apply, including the validity period.
   *
   * @param caFile the trusted certificates; null for the operating system's CAs, none of which is
   *     pinned
   */
  public static X509ExtendedTrustManager pinningTrustManager(@Nullable Path caFile)
      throws IOException, GeneralSecurityException {
    if (caFile == null) {
      return trustManager(null);
    }
    List<X509Certificate> roots = List.of(CertificateFile.read(caFile));
    return trustManager(
        roots,
        roots.stream().filter(ClientTls::isSelfSigned).collect(Collectors.toUnmodifiableSet()));
  }

  private static boolean isSelfSigned(X509Certificate certificate) {
    if (!certificate.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())) {
      return false;
    }
    try {
      certificate.verify(certificate.getPublicKey());
      return true;
    } catch (GeneralSecurityException signedByAnotherKey) {
      return false;
    }
  }
}
