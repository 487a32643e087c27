package io.tidemark.testkit.compat;

import io.tidemark.testkit.TidemarkCluster;
import io.tidemark.testkit.TidemarkMember;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.testcontainers.lifecycle.Startable;
import org.testcontainers.utility.MountableFile;

/**
 * Replaces {@code io.etcd.jetcd.launcher.EtcdContainer}: a member of an {@link EtcdCluster}, or a
 * cluster of one member. No container runs, so it lacks the settings of Testcontainers. Configure
 * an instance on one thread.
 */
public class EtcdContainer implements Startable {
  // The paths in jetcd's container, which a test's own flags may name.
  private static final String CERT_FILE = "/etc/ssl/etcd/server.pem";
  private static final String KEY_FILE = "/etc/ssl/etcd/server-key.pem";

  private final Deployment deployment = new Deployment();
  private final String node;
  private String clusterToken = "etcd-cluster";
  private List<String> args = List.of();
  private boolean ssl;
  private boolean mounted = true;

  /**
   * Creates a stopped container.
   *
   * @param image any image name
   * @param node the member's name
   * @param nodes the names of the cluster's members, which must not include another member
   */
  public EtcdContainer(String image, String node, Collection<String> nodes) {
    if (!nodes.stream().allMatch(node::equals)) {
      throw new IllegalArgumentException(
          "separate containers cannot form a cluster; use Etcd.builder().withNodes(n), or TidemarkCluster");
    }
    this.node = node;
  }

  /** See {@link Etcd.Builder#withSsl}. The spelling is jetcd's. */
  public EtcdContainer withSll(boolean ssl) {
    this.ssl = ssl;
    return this;
  }

  /** Sets the cluster token. */
  public EtcdContainer withClusterToken(String clusterToken) {
    this.clusterToken = clusterToken;
    return this;
  }

  /** Sets additional flags. */
  public EtcdContainer withAdditionalArgs(@Nullable Collection<String> args) {
    this.args = args == null ? List.of() : List.copyOf(args);
    return this;
  }

  /** Sets whether the data survives {@link #stop}, as it does by default. */
  public EtcdContainer withShouldMountDataDirectory(boolean mounted) {
    this.mounted = mounted;
    return this;
  }

  /** Has no effect: set the level of the logger {@code io.tidemark} instead. */
  public EtcdContainer withDebug(boolean debug) {
    return this;
  }

  /** Has no effect, because no container runs. */
  public EtcdContainer withUser(String user) {
    return this;
  }

  /** Returns the member's flags, in which files on the class path replace the container's. */
  String[] flags() {
    List<String> flags = new ArrayList<>(List.of("--initial-cluster-token=" + clusterToken));
    String resource = "ssl/cert/" + node;
    if (!ssl
        || Thread.currentThread().getContextClassLoader().getResource(resource + ".pem") == null) {
      flags.addAll(args);
      return flags.toArray(String[]::new);
    }
    flags.addAll(List.of("--cert-file=" + CERT_FILE, "--key-file=" + KEY_FILE));
    flags.addAll(args);
    String cert = MountableFile.forClasspathResource(resource + ".pem").getResolvedPath();
    String key = MountableFile.forClasspathResource(resource + "-key.pem").getResolvedPath();
    return flags.stream()
        .map(flag -> flag.replace(CERT_FILE, cert).replace(KEY_FILE, key))
        .toArray(String[]::new);
  }

  /**
   * Returns the member, through which a test can inject faults.
   *
   * @throws IllegalStateException if the container has not been started
   */
  public TidemarkMember member() {
    return findMember()
        .orElseThrow(() -> new IllegalStateException(node + " is not running; call start() first"));
  }

  Optional<TidemarkMember> findMember() {
    return deployment.cluster().map(cluster -> cluster.member(0));
  }

  /** Starts the member unless it is running, and waits until it is ready. */
  @Override
  public void start() {
    deployment.start(directory ->
        TidemarkCluster.builder()
            .withMemberNames(node)
            .withSsl(ssl)
            .withDataDirectory(directory)
            .withMemberArgs(0, flags()));
  }

  /** Returns whether the member is running. */
  public boolean isRunning() {
    return findMember().filter(TidemarkMember::isRunning).isPresent();
  }

  /** Returns the host name of the client URL. */
  public String getHost() {
    // Certificates usually name localhost, but jetcd connects only to its first address.
    return InetAddress.getLoopbackAddress() instanceof Inet4Address ? "localhost" : "127.0.0.1";
  }

  /**
   * Maps the peer port to the member's, and any other to its client port, which serves metrics too.
   */
  public Integer getMappedPort(int port) {
    return (port == Etcd.ETCD_PEER_PORT ? peerEndpoint() : clientEndpoint()).getPort();
  }

  /** Kills the member. With a mounted data directory, it keeps its data and its ports. */
  @Override
  public void stop() {
    if (mounted) {
      findMember().ifPresent(TidemarkMember::kill);
    } else {
      deployment.close();
    }
  }

  @Override
  public void close() {
    stop();
    deployment.close();
  }

  /** Returns whether the data survives {@link #stop}. */
  public boolean hasDataDirectoryMounted() {
    return mounted;
  }

  /** Returns the member's name. */
  public String node() {
    return node;
  }

  /** Returns the client URL of a started container. */
  public URI clientEndpoint() {
    URI url = member().clientEndpoint();
    return URI.create(url.getScheme() + "://" + getHost() + ":" + url.getPort());
  }

  /** Returns the peer URL of a started container. */
  public URI peerEndpoint() {
    return member().peerEndpoint();
  }

  /** Returns the address of {@link #clientEndpoint}. */
  public InetSocketAddress getClientAddress() {
    return address(member().clientEndpoint());
  }

  /** Returns the address of {@link #peerEndpoint}. */
  public InetSocketAddress getPeerAddress() {
    return address(peerEndpoint());
  }

  static InetSocketAddress address(URI url) {
    return new InetSocketAddress(url.getHost(), url.getPort());
  }
}
