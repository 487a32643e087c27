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

/** Certificates and keys for the transport tests. */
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
    return config(files("rsa.crt", "rsa-pkcs1.key", null));
  }

  static TlsConfig config(TlsInfo files) {
    return new TlsConfig(files, List.of("TLSv1.3", "TLSv1.2"), List.of(), 48 << 20);
  }

  /**
   * Returns a server's TLS files. If {@code ca} is not null, clients must present a certificate
   * signed by it.
   */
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
        false,
        null);
  }

  /** Returns a client context that trusts the CA of the server certificates. */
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
