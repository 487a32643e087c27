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
 * How members talk: in plain text, or under TLS with certificates that follow their files. The same
 * for Ratis's connections and for ours, for those that come and those that go.
 *
 * <p>Who dials compares the certificate with the host of the peer URL, shows its own, and believes
 * only what the trusted authorities signed. Thread-safe.
 */
public final class PeerTransport implements AutoCloseable {
  static {
    InlineResponseInterceptor.install();
  }

  private final @Nullable TlsContexts tlsContexts;

  /** Managers and contexts of a transport under TLS. */
  private record TlsContexts(
      CertificateReloader certificates,
      GrpcTlsConfig ratisConfig,
      SslContext clientContext,
      SslContext serverContext) {}

  /**
   * Reads the certificates; blocks on them.
   *
   * @throws IOException when they can't be used
   */
  public PeerTransport(RaftMemberConfig config) throws IOException {
    TlsConfig tls = config.peerTls();
    this.tlsContexts = tls == null ? null : configureTls(config.name(), tls);
  }

  /** Opens a channel to where a target of the address book leads. */
  public ManagedChannel openChannel(String target) {
    return buildChannel(NettyChannelBuilder.forTarget(target));
  }

  /** Opens a channel to whoever listens on a peer URL. Doesn't block on DNS. */
  public ManagedChannel openChannel(URI peerUrl, PeerAddressMapper addressMapper) {
    return buildChannel(
        PeerNameResolverProvider.channelBuilderFor(peerUrl, addressMapper)
            .overrideAuthority(Urls.serverName(peerUrl)));
  }

  /** What Ratis's own channels need; null for plain text. */
  public @Nullable GrpcTlsConfig ratisTlsConfig() {
    return tlsContexts == null ? null : tlsContexts.ratisConfig();
  }

  /** Negotiates TLS or plaintext on incoming connections. */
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
              .setMutualTls(true) // shown to whoever asks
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
      // A resumed session would not be checked again, whatever was revoked since.
      builder
          .trustManager(certificates.trustManager())
          .clientAuth(ClientAuth.REQUIRE)
          .sessionTimeout(1);
    }
    return builder.build();
  }
}
