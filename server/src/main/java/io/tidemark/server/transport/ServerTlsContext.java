package io.tidemark.server.transport;

import io.netty.handler.ssl.ApplicationProtocolNames;
import io.tidemark.clusterconfig.tls.CertificateReloader;
import io.tidemark.clusterconfig.tls.LoggingReloadListener;
import io.tidemark.clusterconfig.tls.TlsConfig;
import io.tidemark.common.net.TlsAcceptor;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.List;

/**
 * The TLS context of the client ports. Reloads the certificates when their files change.
 * Thread-safe.
 */
final class ServerTlsContext implements AutoCloseable {
  private final CertificateReloader certificates;
  private final TlsAcceptor acceptor;

  /** Loads the TLS files. Blocks on disk I/O. */
  ServerTlsContext(String member, TlsConfig config) throws IOException {
    try {
      this.certificates =
          new CertificateReloader(
              "tidemark-" + member + "-certificates",
              config.files(),
              new LoggingReloadListener("client port"));
    } catch (IOException e) {
      throw new IOException("TLS files of the client port: " + e.getMessage(), e);
    }
    try {
      this.acceptor =
          TlsAcceptor.create(
              "tidemark-" + member + "-handshake",
              certificates.keyManager(),
              certificates.requiresClientCert() ? certificates.trustManager() : null,
              new TlsAcceptor.Parameters(
                  config.protocols(),
                  config.enabledCipherSuites(),
                  List.of(ApplicationProtocolNames.HTTP_2, ApplicationProtocolNames.HTTP_1_1)));
    } catch (GeneralSecurityException e) {
      certificates.close();
      throw new IOException("TLS files of the client port: " + e.getMessage(), e);
    }
  }

  TlsAcceptor acceptor() {
    return acceptor;
  }

  @Override
  public void close() {
    certificates.close();
  }
}
