package io.tidemark.raftcore.transport;

import io.grpc.DecompressorRegistry;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.tidemark.clusterconfig.tls.CertificateReloader;
import io.tidemark.clusterconfig.tls.ClientTls;
import io.tidemark.clusterconfig.tls.LoggingReloadListener;
import io.tidemark.clusterconfig.tls.TlsConfig;
import io.tidemark.clusterconfig.tls.TlsStats;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.common.concurrent.ThreadCounts;
import io.tidemark.common.io.FileDescriptorLimits;
import io.tidemark.common.net.ConnectionQuota;
import io.tidemark.common.net.EventLoops;
import io.tidemark.common.net.SocketGroup;
import io.tidemark.common.net.TlsAcceptor;
import io.tidemark.raftcore.config.PeerAddressMapper;
import io.tidemark.raftcore.config.RaftLimits;
import io.tidemark.raftcore.peer.PeerRpcMethods;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a member's channels to its peers, and provides the TLS settings of all peer connections.
 * The scheme of a URL decides whether a connection uses TLS. Certificates are reloaded when their
 * files change.
 *
 * <p>Outgoing connections have event loops of their own, so that neither clients nor unknown hosts
 * on the peer port can delay a leader's heartbeats and acknowledgements.
 *
 * <p>With TLS, the dialing member verifies the peer's certificate against the trusted CAs and the
 * host of the peer URL, and presents its own certificate, which the peer compares with the address
 * that the connection comes from. Thread-safe.
 */
public final class PeerTransport implements AutoCloseable {
  /** The limit of a message on the peer port. Ratis requires 1 MiB more than its largest record. */
  public static final int MAX_MESSAGE_BYTES = RaftLimits.MAX_RECORD_BYTES + (2 << 20);

  /** The smallest HTTP/2 window. A message that is larger needs additional round trips. */
  public static final int FLOW_CONTROL_WINDOW_BYTES = 4 << 20;

  private static final Logger LOG = LoggerFactory.getLogger(PeerTransport.class);

  private final @Nullable CertificateReloader certificates;

  private final @Nullable SslContext clientContext;
  private final @Nullable TlsAcceptor acceptor;
  private final boolean verifiesAddress;
  private final @Nullable InetAddress localAddress;
  private final EventLoopGroup eventLoops;
  private final Set<PeerChannel> channels = ConcurrentHashMap.newKeySet();
  private final SocketGroup sockets = new SocketGroup();
  private volatile boolean closed;

  /**
   * Loads the TLS files, if any are configured. Blocks on disk I/O.
   *
   * @throws IOException if the TLS files are unreadable or invalid
   */
  public PeerTransport(String name, @Nullable TlsConfig tls) throws IOException {
    this.certificates =
        tls == null || !tls.files().enabled()
            ? null
            : new CertificateReloader(
                "tidemark-" + name + "-peer-tls",
                tls.files(),
                new LoggingReloadListener("peer port"));
    this.verifiesAddress =
        tls != null
            && certificates != null
            && certificates.requiresClientCert()
            && !tls.files().skipClientSanVerification();
    this.localAddress = tls == null ? null : tls.files().localAddress();
    try {
      this.clientContext = tls == null ? null : newClientContext(certificates, tls);
      this.acceptor =
          tls == null || certificates == null
              ? null
              : TlsAcceptor.create(
                  "tidemark-" + name + "-peer-handshake",
                  certificates.keyManager(),
                  certificates.requiresClientCert() ? certificates.trustManager() : null,
                  new TlsAcceptor.Parameters(
                      tls.protocols(),
                      tls.enabledCipherSuites(),
                      List.of(ApplicationProtocolNames.HTTP_2)),
                  tls.maxHandshakeBytes());
    } catch (GeneralSecurityException | IOException | RuntimeException e) {
      if (certificates != null) {
        certificates.close();
      }
      throw new IOException("TLS files of the peer port: " + e.getMessage(), e);
    }
    this.eventLoops =
        EventLoops.create(
            "tidemark-" + name + "-peer-out", ThreadCounts.current().peerEventLoops());
  }

  /** Returns whether writes or reads wait for an RPC, whose messages then skip the thread pools. */
  public static boolean isOnCriticalPath(MethodDescriptor<?, ?> method) {
    return method.equals(RaftServerProtocolServiceGrpc.getAppendEntriesMethod())
        || PeerRpcMethods.isOnCriticalPath(method);
  }

  /** Opens a channel from the member of an address book to one of its peers. Does not block. */
  public ManagedChannel openChannel(PeerAddressBook addressBook, String peerId) {
    PeerChannel channel = new PeerChannel(this, addressBook, peerId, eventLoops.next());
    channels.add(channel);
    return closed ? channel.shutdownNow() : channel;
  }

  /** Opens a channel for discovery calls to a fixed URL. May block on disk I/O, but not on DNS. */
  public ManagedChannel openChannel(URI peerUrl, PeerAddressMapper addressMapper) {
    if (Urls.isTls(peerUrl)) {
      var unused = clientContext().join(); // or the first call would fail
    }
    PeerAddressBook addressBook = new PeerAddressBook(TimelineHeader.NONE, addressMapper);
    addressBook.put("url", List.of(peerUrl));
    return openChannel(addressBook, "url");
  }

  /** Returns the member's peer listeners, and its incoming and outgoing peer connections. */
  public SocketGroup sockets() {
    return sockets;
  }

  public TlsStats tlsStats() {
    return certificates == null || acceptor == null
        ? TlsStats.NONE
        : new TlsStats(certificates.validity(Instant.now()), acceptor.failedHandshakes());
  }

  /** Returns the address from which to dial a peer, or null to leave that to the kernel. */
  @Nullable SocketAddress localAddressFor(SocketAddress remote) {
    return localAddress != null
            && remote instanceof InetSocketAddress inet
            && localAddress.getClass().isInstance(inet.getAddress())
        ? new InetSocketAddress(localAddress, 0)
        : null;
  }

  void onShutdown(PeerChannel channel) {
    channels.remove(channel);
  }

  /** Returns the TLS acceptor for incoming connections to a listen URL, or none for plaintext. */
  public Optional<PeerTls> serverTls(URI listenUrl) {
    return Urls.isTls(listenUrl)
        ? Optional.of(
            new PeerTls(Objects.requireNonNull(acceptor, "peer certificate"), verifiesAddress))
        : Optional.empty();
  }

  /**
   * Returns the builder of a server for one listen URL of a member that has no Raft log yet. It has
   * the limits of the peer port, and runs its calls on one of this transport's event loops.
   */
  public NettyServerBuilder newBootstrapServer(URI listenUrl, InetSocketAddress address) {
    EventLoopGroup eventLoop = eventLoops.next();
    Optional<PeerTls> tls = serverTls(listenUrl);
    ConnectionQuota quota =
        new ConnectionQuota("peer", FileDescriptorLimits.ofProcess().peerConnections());
    return new PeerConnectionLimiter(listener -> tls, quota, sockets)
        .install(NettyServerBuilder.forAddress(address))
        .channelFactory(EventLoops::newTcpListener)
        .bossEventLoopGroup(eventLoop)
        .workerEventLoopGroup(eventLoop)
        .decompressorRegistry(DecompressorRegistry.emptyInstance())
        .directExecutor();
  }

  /** Closes all channels. */
  @Override
  public void close() {
    closed = true;
    channels.forEach(PeerChannel::shutdownNow);
    EventLoops.shutDown(eventLoops);
    if (certificates != null) {
      certificates.close();
    }
  }

  /**
   * Returns the context with which this member dials a TLS URL. As in etcd, a member without peer
   * TLS flags trusts the system's CAs and presents no certificate; the first call starts to load
   * those CAs.
   */
  CompletableFuture<SslContext> clientContext() {
    return clientContext == null
        ? DefaultClientContext.CONTEXT
        : CompletableFuture.completedFuture(clientContext);
  }

  private static final class DefaultClientContext {
    static final CompletableFuture<SslContext> CONTEXT =
        CompletableFuture.supplyAsync(
            DefaultClientContext::load, DaemonThreads.cachedPool("tidemark-peer-cas"));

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

  private static SslContext newClientContext(
      @Nullable CertificateReloader certificates, TlsConfig tls)
      throws GeneralSecurityException, IOException {
    SslContextBuilder builder =
        GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
            .protocols(tls.protocols())
            .ciphers(tls.enabledCipherSuites())
            .sessionTimeout(1); // a resumed session would skip the check of the peer's certificate
    if (certificates == null) {
      return builder.trustManager(ClientTls.trustManager(tls.files().trustedCaFile())).build();
    }
    return builder
        .keyManager(certificates.keyManager())
        .trustManager(certificates.trustManager())
        .build();
  }
}
