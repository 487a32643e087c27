package io.tidemark.server.transport;

import io.tidemark.clusterconfig.model.TlsInfo;
import io.tidemark.clusterconfig.tls.TlsConfig;
import java.io.InputStream;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/** The key material of the probes. */
final class TestTlsFiles {
  private TestTlsFiles() {}

  static Path file(String name) {
    try {
      return Path.of(TestTlsFiles.class.getResource("/tls/" + name).toURI());
    } catch (URISyntaxException e) {
      throw new AssertionError(e);
    }
  }

  static TlsConfig server() {
    return new TlsConfig(files("rsa.crt", "rsa-pkcs1.key", null));
  }

  /** A server's files; with an authority, clients must show a certificate that it signed. */
  static TlsInfo files(String certificate, String key, @Nullable String ca) {
    Path trusted = ca == null ? null : file(ca);
    return new TlsInfo(
        file(certificate),
        file(key),
        null,
        null,
        trusted,
        false,
        false,
        null,
        List.of(),
        List.of(),
        false);
  }

  /** For clients: trusts the authority that signed the servers' certificates. */
  static SSLContext clientContext() throws Exception {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    try (InputStream in = TestTlsFiles.class.getResourceAsStream("/tls/ca.crt")) {
      store.setCertificateEntry(
          "ca", CertificateFactory.getInstance("X.509").generateCertificate(in));
    }
    TrustManagerFactory trust =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return context;
  }
}
