package io.tidemark.clusterconfig.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Set;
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
    CertificateVerifier verifier =
        new CertificateVerifier(
            caFile == null
                ? SystemRoots.read(System.getenv())
                : List.of(CertificateFile.read(caFile)));
    return new ReloadingTrustManager(
        new ReloadingTrustManager.Policy(verifier, List.of(), Set.of(), List.of(), List.of()));
  }
}
