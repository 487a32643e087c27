package io.tidemark.server.transport.tls;

import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolConfig.Protocol;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectedListenerFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolConfig.SelectorFailureBehavior;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.tidemark.clusterconfig.tls.CertificateReloader;
import io.tidemark.clusterconfig.tls.LoggingReloadListener;
import io.tidemark.clusterconfig.tls.TlsConfig;
import java.io.IOException;
import java.security.GeneralSecurityException;

/**
 * The TLS context of the client ports. Reloads the certificates when their files change.
 * Thread-safe.
 */
public final class ServerTlsContext implements AutoCloseable {
  private final CertificateReloader certificates;
  private final SslContext context;

  /** Loads the TLS files. Blocks on disk I/O. */
  public ServerTlsContext(String member, TlsConfig config) throws IOException {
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
      this.context = context(config);
    } catch (GeneralSecurityException e) {
      certificates.close();
      throw new IOException("TLS files of the client port: " + e.getMessage(), e);
    }
  }

  public SslContext context() {
    return context;
  }

  @Override
  public void close() {
    certificates.close();
  }

  private SslContext context(TlsConfig config) throws IOException, GeneralSecurityException {
    SslContextBuilder builder =
        SslContextBuilder.forServer(certificates.keyManager())
            .sslProvider(SslProvider.JDK)
            .protocols(config.protocols())
            .ciphers(config.enabledCipherSuites())
            .applicationProtocolConfig(
                new ApplicationProtocolConfig(
                    Protocol.ALPN,
                    SelectorFailureBehavior.NO_ADVERTISE,
                    SelectedListenerFailureBehavior.ACCEPT,
                    ApplicationProtocolNames.HTTP_2,
                    ApplicationProtocolNames.HTTP_1_1));
    if (certificates.requiresClientCert()) {
      // Expire sessions after one second, because a resumed session skips certificate validation
      // and would miss a revocation.
      builder
          .trustManager(certificates.trustManager())
          .clientAuth(ClientAuth.REQUIRE)
          .sessionTimeout(1);
    }
    return builder.build();
  }
}
