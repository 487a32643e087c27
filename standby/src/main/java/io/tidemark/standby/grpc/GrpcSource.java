package io.tidemark.standby.grpc;

import io.tidemark.clusterconfig.model.StandbyConfig;
import io.tidemark.member.client.EtcdChannel;
import io.tidemark.standby.cluster.LocalCluster;
import io.tidemark.standby.cluster.Source;
import io.tidemark.standby.cluster.SourceMember;
import io.tidemark.standby.cluster.SourceWatch;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;

/** Opens connections to the members of a real source. Thread-safe. */
public final class GrpcSource implements Source {
  /** etcd closes the connection of a client that pings more often than every five seconds. */
  private static final EtcdChannel.Timeouts TIMEOUTS =
      new EtcdChannel.Timeouts(
          Duration.ofSeconds(2), Duration.ofSeconds(10), Duration.ofSeconds(10));

  private final StandbyConfig config;
  private final LocalCluster.Settings settings;
  private final SourceDownloads downloads;
  private final Executor threads;

  /**
   * Creates the source of a member.
   *
   * @param threads has a thread for each watch
   */
  public GrpcSource(
      StandbyConfig config,
      LocalCluster.Settings settings,
      SourceDownloads downloads,
      Executor threads) {
    this.config = config;
    this.settings = settings;
    this.downloads = downloads;
    this.threads = threads;
  }

  /** Checks the TLS files of a standby, without contacting its source. Blocks on file I/O. */
  public static void validate(StandbyConfig config) throws IOException {
    var unused = SourceTls.read(config);
  }

  @Override
  public List<String> urls() {
    return config.urls().stream().map(URI::toString).toList();
  }

  @Override
  public SourceMember dial(String url, int round) throws IOException {
    return dial(config.urls().get(urls().indexOf(url)), round);
  }

  GrpcSourceMember dial(URI uri, int round) throws IOException {
    SourceTls tls = SourceTls.read(config); // the files may have been renewed
    EtcdChannel channel =
        new EtcdChannel(uri, round, EtcdChannel.tls(tls.trust(), tls.key()), TIMEOUTS);
    return new GrpcSourceMember(this, uri, round, channel, tls);
  }

  StandbyConfig config() {
    return config;
  }

  SourceDownloads downloads() {
    return downloads;
  }

  SourceWatch watch(GrpcSourceMember member, long firstRevision, long copiedRevision)
      throws IOException {
    WatchPump pump =
        new WatchPump(member, firstRevision, copiedRevision, settings.maxBacklogBytes(), downloads);
    threads.execute(pump);
    return pump;
  }
}
