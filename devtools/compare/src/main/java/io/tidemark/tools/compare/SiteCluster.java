package io.tidemark.tools.compare;

import io.tidemark.testkit.pki.TestCertificateAuthority;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.PortAllocator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A cluster under the conditions of a {@link Site}. Its members advertise the ports of proxies, and
 * strace delays their fsyncs. With TLS, each has a second client port for the load, and keeps the
 * one in plaintext for administration. Methods block. Not thread-safe.
 */
final class SiteCluster implements AutoCloseable {
  private enum Port {
    CLIENT,
    TLS_CLIENT,
    PEER,
    PEER_PROXY
  }

  private final Site site;
  private final int size;
  private final Path directory;
  private final int firstPort;
  private final List<String> memberFlags;
  private final List<String> clientFlags = new ArrayList<>();
  private final List<DelayProxy> proxies = new ArrayList<>();
  private final BenchCluster cluster;

  /** Starts the members, and waits until they are ready. */
  SiteCluster(SystemUnderTest system, Site site, Path parent, BenchClusterConfig config)
      throws IOException, InterruptedException {
    this.site = site;
    this.size = config.members();
    this.directory = Files.createTempDirectory(parent.toAbsolutePath(), system.name() + "-");
    this.firstPort = PortAllocator.allocateBlock(Port.values().length * (size + 1));
    this.memberFlags = new ArrayList<>(config.flags());
    if (isTls()) {
      issueCertificates();
    }
    for (int i = 0; i <= size && !site.roundTrip.isZero(); i++) {
      proxies.add(new DelayProxy(port(i, Port.PEER_PROXY), port(i, Port.PEER), site.roundTrip));
    }
    List<MemberSpec> specs = IntStream.range(0, size).mapToObj(i -> spec(i, size)).toList();
    this.cluster = BenchCluster.start(system, specs, member -> commandPrefix());
  }

  BenchCluster members() {
    return cluster;
  }

  /** Returns the flags with which etcd's {@code benchmark} connects to the leader or a follower. */
  List<String> clientFlags(boolean follower) {
    int leader = cluster.leaderIndex();
    int member = follower ? cluster.nextMember(leader) : leader;
    List<String> flags = new ArrayList<>(clientFlags);
    flags.add("--endpoints=" + url(member, isTls() ? Port.TLS_CLIENT : Port.CLIENT));
    return flags;
  }

  /** Returns the time from the start of a new learner until it has caught up, and removes it. */
  Duration timeJoin() throws InterruptedException {
    return cluster.timeJoin(
        spec(size, size + 1).withFlags("--initial-cluster-state=existing"),
        peerUrl(size),
        commandPrefix());
  }

  private boolean isTls() {
    return site == Site.MUTUAL_TLS;
  }

  private void issueCertificates() {
    TestCertificateAuthority ca = new TestCertificateAuthority(directory, "compare");
    TestCertificateAuthority.Identity identity = ca.issue("localhost");
    for (String prefix : List.of("--", "--peer-")) {
      memberFlags.add(prefix + "trusted-ca-file=" + ca.certificate());
      memberFlags.add(prefix + "cert-file=" + identity.certificate());
      memberFlags.add(prefix + "key-file=" + identity.key());
      memberFlags.add(prefix + "client-cert-auth=true");
    }
    clientFlags.add("--cacert=" + ca.certificate());
    clientFlags.add("--cert=" + identity.certificate());
    clientFlags.add("--key=" + identity.key());
  }

  private MemberSpec spec(int member, int clusterSize) {
    String initialCluster =
        IntStream.range(0, clusterSize)
            .mapToObj(i -> "m" + i + "=" + peerUrl(i))
            .collect(Collectors.joining(","));
    String clientUrls =
        url(member, Port.CLIENT) + (isTls() ? "," + url(member, Port.TLS_CLIENT) : "");
    return new MemberSpec(
            "m" + member,
            port(member, Port.CLIENT),
            port(member, Port.PEER),
            isTls() ? "https" : "http",
            directory,
            initialCluster,
            memberFlags,
            Map.of())
        .withFlags(
            "--initial-advertise-peer-urls=" + peerUrl(member),
            "--listen-client-urls=" + clientUrls);
  }

  /** With {@code -D}, the member keeps the process ID of the command. */
  private List<String> commandPrefix() {
    if (site.fsyncDelay.isZero()) {
      return List.of();
    }
    return List.of(
        "strace",
        "-D",
        "--follow-forks",
        "--seccomp-bpf",
        "--output=/dev/null",
        "--trace=fsync,fdatasync",
        "--inject=fsync,fdatasync:delay_exit=" + site.fsyncDelay.toNanos() / 1000);
  }

  private String peerUrl(int member) {
    return url(member, site.roundTrip.isZero() ? Port.PEER : Port.PEER_PROXY);
  }

  private String url(int member, Port port) {
    return (isTls() && port != Port.CLIENT ? "https" : "http")
        + "://127.0.0.1:"
        + port(member, port);
  }

  @SuppressWarnings("EnumOrdinal") // any order will do
  private int port(int member, Port port) {
    return firstPort + member * Port.values().length + port.ordinal();
  }

  /** Stops the members and deletes their data. */
  @Override
  public void close() throws IOException {
    cluster.close();
    for (DelayProxy proxy : proxies) {
      proxy.close();
    }
  }
}
