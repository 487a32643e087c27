package io.tidemark.server.standby;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.handler.ssl.SslContext;
import io.tidemark.clusterconfig.model.StandbyConfig;
import io.tidemark.server.client.EtcdChannel;
import java.io.IOException;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Opens connections to the members of the source, each to the next of them. Thread-safe. */
final class Source {
  private static final Duration DIAL_TIMEOUT = Duration.ofSeconds(2);

  /** etcd closes the connection of a client that pings more often than every five seconds. */
  private static final EtcdChannel.Timeouts TIMEOUTS =
      new EtcdChannel.Timeouts(DIAL_TIMEOUT, Duration.ofSeconds(10), Duration.ofSeconds(10));

  private final @Nullable StandbyConfig config;
  private final LocalCluster local;
  private final AtomicInteger attempts = new AtomicInteger();

  /**
   * Creates the source of a member.
   *
   * @param config null if the member lacks {@code --standby-of}
   */
  Source(@Nullable StandbyConfig config, LocalCluster local) {
    this.config = config;
    this.local = local;
  }

  /** Reads the TLS files, which may have been renewed since the last call. */
  static SslContext tls(StandbyConfig config) throws IOException {
    try {
      return EtcdChannel.tls(true, config.caFile(), config.certFile(), config.keyFile());
    } catch (IOException | GeneralSecurityException e) {
      throw new IOException(
          "cannot load the TLS files of the standby: "
              + e.getMessage()
              + "; check --standby-cacert, --standby-cert and --standby-key",
          e);
    }
  }

  static String urls(StandbyConfig config) {
    return config.urls().stream().map(URI::toString).collect(Collectors.joining(","));
  }

  /**
   * Returns a connection to a member that serves linearizable reads of the history that the standby
   * has copied. Tries each URL once. Blocks.
   */
  SourceConnection connect() throws IOException {
    if (config == null) {
      throw new StandbyException(
          "the member was started without --standby-of, so it cannot reach the source");
    }
    SslContext tls = tls(config);
    for (int tried = 1; ; tried++) {
      int attempt = attempts.getAndIncrement() & Integer.MAX_VALUE;
      URI url = config.urls().get(attempt % config.urls().size());
      try {
        return connect(config, url, attempt / config.urls().size(), tls);
      } catch (StatusRuntimeException e) {
        if (tried == config.urls().size() || Thread.currentThread().isInterrupted()) {
          throw Status.UNAVAILABLE
              .withDescription(url + ": " + StandbyException.describe(e))
              .asRuntimeException();
        }
      }
    }
  }

  private SourceConnection connect(StandbyConfig settings, URI url, int round, SslContext tls) {
    EtcdChannel channel = new EtcdChannel(url, round, tls, TIMEOUTS);
    try {
      SourceConnection connection = new SourceConnection(channel, settings, local);
      connection.logIn();
      var unused = connection.identify();
      return connection;
    } catch (RuntimeException e) {
      channel.close();
      throw e;
    }
  }
}
