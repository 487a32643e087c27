package io.tidemark.raftcore.ratis.transport;

import io.tidemark.clusterconfig.tls.CertificateReloader;
import io.tidemark.clusterconfig.tls.ClientTls;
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
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.KeyManagerFactory;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Provides the TLS settings of all peer connections: incoming and outgoing, Ratis's and Tidemark's.
 * The scheme of a URL decides whether a connection uses them. Certificates are reloaded when their
 * files change.
 *
 * <p>With TLS, the dialing member verifies the peer's certificate against the trusted CAs and the
 * host of the peer URL, and presents its own certificate. Thread-safe.
 */
public final class PeerTransport implements AutoCloseable {
  static {
    InlineResponseInterceptor.install();
  }

  private static final Logger LOG = LoggerFactory.getLogger(PeerTransport.class);

  private final @Nullable CertificateReloader certificates;
  private final @Nullable GrpcTlsConfig ratisConfig;
  private final @Nullable SslContext clientContext;
  private final @Nullable SslContext serverContext;

  /**
   * Loads the TLS files, if any are configured. Blocks on disk I/O.
   *
   * @throws IOException if the TLS files are unreadable or invalid
   */
  public PeerTransport(RaftMemberConfig config) throws IOException {
    TlsConfig tls = config.peerTls();
    this.certificates =
        tls == null || !tls.files().enabled()
            ? null
            : new CertificateReloader(
                "tidemark-" + config.name() + "-peer-tls",
                tls.files(),
                new LoggingReloadListener("peer port"));
    try {
      List<String> suites = tls == null ? List.of() : tls.enabledCipherSuites();
      this.ratisConfig = tls == null ? null : newRatisConfig(certificates, tls, suites);
      this.clientContext =
          ratisConfig == null ? null : GrpcUtil.buildSslContextForClient(ratisConfig);
      this.serverContext =
          tls == null || certificates == null ? null : newServerContext(certificates, tls, suites);
    } catch (GeneralSecurityException | IOException | RuntimeException e) {
      if (certificates != null) {
        certificates.close();
      }
      throw new IOException("TLS files of the peer port: " + e.getMessage(), e);
    }
  }

  /** Opens a channel from the member of an address book to one of its peers. */
  public ManagedChannel openChannel(PeerAddressBook addressBook, String peerId) {
    return buildChannel(
        NettyChannelBuilder.forTarget(addressBook.target(peerId))
            .intercept(TimelineInterceptor.forPeerCalls(addressBook::timeline)));
  }

  /** Opens a channel to a fixed peer URL. May block on disk I/O, but not on DNS. */
  public ManagedChannel openChannel(URI peerUrl, PeerAddressMapper addressMapper) {
    if (clientContext == null && Urls.isTls(peerUrl)) {
      var unused = defaultClientContext().join(); // or the first call would fail
    }
    return buildChannel(
        PeerNameResolverProvider.channelBuilderFor(peerUrl, addressMapper)
            .overrideAuthority(Urls.serverName(peerUrl)));
  }

  /** Returns the TLS configuration for Ratis's channels, or null if there is none. */
  public @Nullable GrpcTlsConfig ratisTlsConfig() {
    return ratisConfig;
  }

  /** Returns the negotiator for incoming connections to a listen URL. */
  public ProtocolNegotiator serverNegotiator(URI listenUrl) {
    return Urls.isTls(listenUrl)
        ? new PeerTlsNegotiator(Objects.requireNonNull(serverContext, "peer certificate"))
        : InternalProtocolNegotiators.serverPlaintext();
  }

  @Override
  public void close() {
    if (certificates != null) {
      certificates.close();
    }
  }

  private ManagedChannel buildChannel(NettyChannelBuilder builder) {
    builder
        .proxyDetector(address -> null)
        .disableRetry()
        .maxInboundMessageSize(RatisProperties.MAX_MESSAGE_BYTES);
    return (clientContext == null ? builder.usePlaintext() : builder.sslContext(clientContext))
        .build();
  }

  /**
   * Returns the context with which a member without peer TLS flags dials a TLS URL. As in etcd, it
   * trusts the system's CAs and presents no certificate. The first call starts to load the CAs.
   */
  static CompletableFuture<SslContext> defaultClientContext() {
    return DefaultClientContext.CONTEXT;
  }

  private static final class DefaultClientContext {
    static final CompletableFuture<SslContext> CONTEXT =
        CompletableFuture.supplyAsync(
            DefaultClientContext::load,
            InlineCallExecutorSupplier.newCachedPool("tidemark-peer-cas"));

    private static SslContext load() {
      LOG.warn(
          "a peer URL uses TLS, but this member has no peer TLS flags, so it trusts only the"
              + " system's CAs and presents no certificate; restart it with --peer-cert-file,"
              + " --peer-key-file and --peer-trusted-ca-file");
      try {
        return GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
            .trustManager(ClientTls.trustManager(null))
            .build();
      } catch (GeneralSecurityException | IOException e) {
        throw new IllegalStateException("cannot load the system's CAs", e);
      }
    }
  }

  private static GrpcTlsConfig newRatisConfig(
      @Nullable CertificateReloader certificates, TlsConfig tls, List<String> suites)
      throws GeneralSecurityException, IOException {
    GrpcTlsConfig.Builder builder =
        GrpcTlsConfig.newBuilder()
            .setMutualTls(true) // sends the client certificate on request
            .setSslProvider(SslProvider.JDK)
            .setProtocols(tls.protocols())
            .setCipherSuites(suites);
    if (certificates != null) {
      return builder
          .setKeyManager(certificates.keyManager())
          .setTrustManager(certificates.trustManager())
          .build();
    }
    // Only a CA file is configured. Ratis requires a key manager, so it gets one without keys.
    KeyManagerFactory noKeys = KeyManagerFactory.getInstance("SunX509");
    noKeys.init(null, null);
    return builder
        .setKeyManager(noKeys.getKeyManagers()[0])
        .setTrustManager(ClientTls.trustManager(tls.files().trustedCaFile()))
        .build();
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
