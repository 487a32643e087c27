package io.tidemark.server;

import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.model.MemberUrls;
import io.tidemark.clusterconfig.model.TlsInfo;
import io.tidemark.clusterconfig.tls.TlsConfig;
import io.tidemark.clusterconfig.types.Urls;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.member.config.RaftConfigMapper;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.server.flow.TransportLimits;
import io.tidemark.server.service.auth.AuthenticationManager;
import io.tidemark.server.transport.HttpAccessPolicy;
import io.tidemark.server.transport.SelfSignedCertificates;
import io.tidemark.server.transport.TransportConfig;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Derives the configuration of each component from a {@link MemberConfig}. Stateless. */
final class MemberConfigMapper {
  private MemberConfigMapper() {}

  static RaftMemberConfig raftConfig(MemberConfig config, MemoryBudget memory) {
    return RaftConfigMapper.map(config, memory, peerTls(config, memory));
  }

  static TransportConfig transportConfig(MemberConfig config, MemoryBudget memory) {
    MemberUrls urls = config.urls();
    // As in etcd, the TLS files need not exist if no URL uses TLS.
    boolean usesTls =
        Stream.of(urls.listenClient(), urls.listenClientHttp(), urls.listenMetrics())
            .flatMap(List::stream)
            .anyMatch(Urls::isTls);
    return new TransportConfig(
        config.name(),
        config.urls().listenClient(),
        config.urls().listenClientHttp(),
        usesTls ? tls(config.security().client(), clientFixturesDir(config), config, memory) : null,
        config.limits().maxMessageBytes(),
        (int) Math.min(Integer.MAX_VALUE, config.limits().maxConcurrentStreams()),
        new TransportConfig.Keepalive(
            config.keepalive().minTime(),
            config.keepalive().interval(),
            config.keepalive().timeout()),
        TransportConfig.Timeouts.defaults(),
        TransportLimits.forProcess(memory),
        new HttpAccessPolicy(
            Set.copyOf(config.http().cors()), Set.copyOf(config.http().hostWhitelist())));
  }

  static AuthenticationManager.Config authConfig(MemberConfig config, MemoryBudget memory) {
    return new AuthenticationManager.Config(
        config.security().authToken(),
        config.security().authTokenTtl(),
        memory.heap().tokenBytes(),
        config.security().bcryptCost(),
        config.security().client().clientCertAuth());
  }

  private static @Nullable TlsConfig tls(
      TlsInfo files, Path selfSignedDir, MemberConfig config, MemoryBudget memory) {
    if (!files.enabled()) {
      return null;
    }
    TlsInfo effective =
        files.autoTls()
            ? files.withCertificate(
                SelfSignedCertificates.certificateFile(selfSignedDir),
                SelfSignedCertificates.keyFile(selfSignedDir))
            : files;
    return TlsConfig.of(effective, config.security(), memory.heap().handshakeBytes());
  }

  /** Returns the directory of the self-signed certificate for client connections. */
  static Path clientFixturesDir(MemberConfig config) {
    return config.dataDir().resolve("fixtures/client");
  }

  /** Returns the directory of the self-signed certificate for peer connections. */
  static Path peerFixturesDir(MemberConfig config) {
    return config.dataDir().resolve("fixtures/peer");
  }

  /**
   * Returns the peer TLS configuration, or null if neither a certificate nor a CA is given. A
   * member needs it even if it listens in plaintext, because its peers may have TLS URLs.
   *
   * @throws IllegalArgumentException if the listen URLs mix TCP and Unix sockets
   */
  private static @Nullable TlsConfig peerTls(MemberConfig config, MemoryBudget memory) {
    boolean unix = Urls.isUnix(config.urls().listenPeer().get(0));
    config.urls().listenPeer().stream()
        .filter(url -> Urls.isUnix(url) != unix)
        .findFirst()
        .ifPresent(url -> {
          throw new IllegalArgumentException(
              "--listen-peer-urls must be either all TCP or all Unix sockets: "
                  + config.urls().listenPeer().get(0)
                  + ", "
                  + url);
        });
    TlsInfo files = config.security().peer();
    return files.enabled() || files.trustedCaFile() == null
        ? tls(files, peerFixturesDir(config), config, memory)
        : TlsConfig.of(files, config.security(), memory.heap().handshakeBytes());
  }
}
