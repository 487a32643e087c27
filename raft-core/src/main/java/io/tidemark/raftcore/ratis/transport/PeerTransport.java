package io.tidemark.raftcore.ratis.transport;

import io.tidemark.clusterconfig.tls.CertificateReloader;
import io.tidemark.clusterconfig.tls.LoggingReloadListener;
import io.tidemark.clusterconfig.tls.TlsConfig;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.raftcore.config.PeerAddressMapper;
import io.tidemark.raftcore.config.RaftMemberConfig;
import io.tidemark.raftcore.ratis.config.RatisProperties;
import java.io.IOException;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.util.List;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcSslContexts;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiators;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.ClientAuth;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContextBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;
import org.jspecify.annotations.Nullable;

/**
 * Provides the plaintext or TLS settings of all peer connections: incoming and outgoing, Ratis's
 * and Tidemark's. Certificates are reloaded when their files change.
 *
 * <p>With TLS, the dialing member verifies the peer's certificate against the trusted CAs and the
 * host of the peer URL, and presents its own certificate. Thread-safe.
 */
public final class PeerTransport implements AutoCloseable {
  static {
    InlineResponseInterceptor.install();
  }

  private final @Nullable TlsContexts tlsContexts;

  private record TlsContexts(
      CertificateReloader certificates,
      GrpcTlsConfig ratisConfig,
      SslContext clientContext,
      SslContext serverContext) {}

  /**
   * Loads the TLS files, if peer TLS is configured. Blocks on disk I/O.
   *
   * @throws IOException if the TLS files are unreadable or invalid
   */
  public PeerTransport(RaftMemberConfig config) throws IOException {
    TlsConfig tls = config.peerTls();
    this.tlsContexts = tls == null ? null : configureTls(config.name(), tls);
  }

  /** Opens a channel to a {@link PeerAddressBook#target}. */
  public ManagedChannel openChannel(String target) {
    return buildChannel(NettyChannelBuilder.forTarget(target));
  }

  /** Opens a channel to a fixed peer URL. Does not block on DNS. */
  public ManagedChannel openChannel(URI peerUrl, PeerAddressMapper addressMapper) {
    return buildChannel(
        PeerNameResolverProvider.channelBuilderFor(peerUrl, addressMapper)
            .overrideAuthority(Urls.serverName(peerUrl)));
  }

  /** Returns the TLS configuration for Ratis's channels, or null for plaintext. */
  public @Nullable GrpcTlsConfig ratisTlsConfig() {
    return tlsContexts == null ? null : tlsContexts.ratisConfig();
  }

  /** Returns the TLS or plaintext negotiator for incoming connections. */
  public ProtocolNegotiator serverNegotiator() {
    return tlsContexts == null
        ? InternalProtocolNegotiators.serverPlaintext()
        : new PeerTlsNegotiator(tlsContexts.serverContext());
  }

  @Override
  public void close() {
    if (tlsContexts != null) {
      tlsContexts.certificates().close();
    }
  }

  private ManagedChannel buildChannel(NettyChannelBuilder builder) {
    builder
        .proxyDetector(address -> null)
        .disableRetry()
        .maxInboundMessageSize(RatisProperties.MAX_MESSAGE_BYTES);
    if (tlsContexts == null) {
      return builder.usePlaintext().build();
    }
    return builder.sslContext(tlsContexts.clientContext()).build();
  }

  private static TlsContexts configureTls(String memberName, TlsConfig tls) throws IOException {
    CertificateReloader certificates =
        new CertificateReloader(
            "tidemark-" + memberName + "-peer-tls",
            tls.files(),
            new LoggingReloadListener("peer port"));
    try {
      List<String> suites = tls.enabledCipherSuites();
      GrpcTlsConfig.Builder ratisConfig =
          GrpcTlsConfig.newBuilder()
              .setKeyManager(certificates.keyManager())
              .setTrustManager(certificates.trustManager())
              .setMutualTls(true) // sends the client certificate on request
              .setSslProvider(SslProvider.JDK)
              .setProtocols(tls.protocols())
              .setCipherSuites(suites);
      GrpcTlsConfig config = ratisConfig.build();
      return new TlsContexts(
          certificates,
          config,
          GrpcUtil.buildSslContextForClient(config),
          newServerContext(certificates, tls, suites));
    } catch (GeneralSecurityException | IOException | RuntimeException e) {
      certificates.close();
      throw new IOException("TLS files of the peer port: " + e.getMessage(), e);
    }
  }

  private static SslContext newServerContext(
      CertificateReloader certificates, TlsConfig tls, List<String> suites) throws IOException {
    SslContextBuilder builder =
        GrpcSslContexts.configure(
                SslContextBuilder.forServer(certificates.keyManager()), SslProvider.JDK)
            .protocols(tls.protocols())
            .ciphers(suites);
    if (certificates.requiresClientCert()) {
      // Expire sessions quickly: a resumed session skips the certificate check, even after a
      // revocation.
      builder
          .trustManager(certificates.trustManager())
          .clientAuth(ClientAuth.REQUIRE)
          .sessionTimeout(1);
    }
    return builder.build();
  }
}
