package io.tidemark.testkit.compat;

import io.tidemark.testkit.TidemarkMember;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.testcontainers.utility.DockerImageName;
import org.testcontainers.utility.MountableFile;

/**
 * Replaces {@code io.etcd.jetcd.launcher.EtcdContainer}: a member of an {@link EtcdCluster}, or a
 * cluster of one member.
 */
public class EtcdContainer extends GenericContainer<EtcdContainer> {
  // The paths in jetcd's container, which a test's own flags may name.
  private static final String CERT_FILE = "/etc/ssl/etcd/server.pem";
  private static final String KEY_FILE = "/etc/ssl/etcd/server-key.pem";

  private final String node;
  private final Set<String> nodes;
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
    super(DockerImageName.parse(image), true);
    this.node = node;
    this.nodes = new TreeSet<>(nodes);
    this.nodes.add(node);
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

  @Override
  protected void configure() {
    List<String> command = new ArrayList<>();
    command.add("--name=" + node);
    command.add("--initial-cluster=" + String.join(",", nodes));
    command.add("--initial-cluster-token=" + clusterToken);
    if (ssl) {
      command.add("--listen-client-urls=https://localhost:" + Etcd.ETCD_CLIENT_PORT);
      String resource = "ssl/cert/" + node;
      if (Thread.currentThread().getContextClassLoader().getResource(resource + ".pem") != null) {
        withCopyFileToContainer(MountableFile.forClasspathResource(resource + ".pem"), CERT_FILE);
        withCopyFileToContainer(
            MountableFile.forClasspathResource(resource + "-key.pem"), KEY_FILE);
        command.add("--cert-file=" + CERT_FILE);
        command.add("--key-file=" + KEY_FILE);
      }
    }
    command.addAll(args);
    setCommand(command.toArray(String[]::new));
    addExposedPorts(Etcd.ETCD_CLIENT_PORT, Etcd.ETCD_PEER_PORT);
  }

  /** Kills the member. With a mounted data directory, it keeps its data and its ports. */
  @Override
  public void stop() {
    if (mounted) {
      findMember().ifPresent(TidemarkMember::kill);
    } else {
      super.stop();
    }
  }

  @Override
  public void close() {
    stop();
    super.stop();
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
