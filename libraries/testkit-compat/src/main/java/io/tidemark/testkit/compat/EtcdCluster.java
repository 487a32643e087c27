package io.tidemark.testkit.compat;

import io.tidemark.testkit.ClusterBuilder;
import io.tidemark.testkit.TidemarkCluster;
import io.tidemark.testkit.TidemarkMember;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.testcontainers.lifecycle.Startable;

/**
 * Replaces {@code io.etcd.jetcd.launcher.EtcdCluster}. Thread-safe; starting and stopping block.
 */
public final class EtcdCluster implements Startable {
  /** The clusters that have been started and not closed, by name. */
  static final Map<String, EtcdCluster> BY_NAME = new ConcurrentHashMap<>();

  private final Deployment deployment = new Deployment();
  private final String name;
  private final List<String> nodes;
  private final boolean ssl;
  private final List<String> args;
  private final boolean keepsData;
  private final List<EtcdContainer> containers;

  EtcdCluster(String name, List<String> nodes, boolean ssl, List<String> args, boolean keepsData) {
    this.name = name;
    this.nodes = nodes;
    this.ssl = ssl;
    this.args = args;
    this.keepsData = keepsData;
    this.containers = IntStream.range(0, nodes.size()).<EtcdContainer>mapToObj(Node::new).toList();
  }

  /** A container whose member belongs to this cluster. */
  private final class Node extends EtcdContainer {
    private final int index;

    Node(int index) {
      super(Etcd.CONTAINER_IMAGE, nodes.get(index), List.of());
      this.index = index;
    }

    @Override
    Optional<TidemarkMember> findMember() {
      return deployment.cluster().map(cluster -> cluster.member(index));
    }

    @Override
    public void start() {
      deployment.open(EtcdCluster.this::toBuilder).member(index).start();
      BY_NAME.put(name, EtcdCluster.this);
    }

    @Override
    public void stop() {
      findMember().ifPresent(TidemarkMember::kill);
    }

    @Override
    public boolean hasDataDirectoryMounted() {
      return keepsData;
    }
  }

  private ClusterBuilder toBuilder(Path directory) {
    ClusterBuilder builder =
        TidemarkCluster.builder()
            .withNodes(nodes.size())
            .withMemberNames(nodes.toArray(String[]::new))
            .withDataDirectory(directory)
            .withSsl(ssl);
    for (int i = 0; i < nodes.size(); i++) {
      EtcdContainer container =
          containers.get(i).withClusterToken(name).withSll(ssl).withAdditionalArgs(args);
      builder.withMemberArgs(i, container.flags());
    }
    return builder;
  }

  /** Starts the members that are not running, and waits until they are ready. */
  @Override
  public void start() {
    deployment.start(this::toBuilder);
    BY_NAME.put(name, this);
  }

  /** Kills all members. With a mounted data directory, they keep their data and their ports. */
  @Override
  public void stop() {
    if (keepsData) {
      deployment.cluster().ifPresent(TidemarkCluster::kill);
    } else {
      close();
    }
  }

  /** Kills all members and deletes their data. A later start creates an empty cluster. */
  @Override
  public void close() {
    BY_NAME.remove(name, this);
    deployment.close();
  }

  /** Stops the cluster, and starts it after the delay. */
  public void restart(long delay, TimeUnit unit) throws InterruptedException {
    stop();
    unit.sleep(delay);
    start();
  }

  /** Returns the name for the target {@code cluster://name}. */
  public String clusterName() {
    return name;
  }

  /** Returns the client URLs of a started cluster. */
  public List<URI> clientEndpoints() {
    return containers.stream().map(EtcdContainer::clientEndpoint).toList();
  }

  /** Returns the peer URLs of a started cluster. */
  public List<URI> peerEndpoints() {
    return containers.stream().map(EtcdContainer::peerEndpoint).toList();
  }

  /** Returns one container for each member. A member that is stopped by itself keeps its data. */
  public List<EtcdContainer> containers() {
    return containers;
  }

  /**
   * Returns the test kit's cluster, through which a test can inject faults.
   *
   * @throws IllegalStateException if the cluster has not been started, or is closed
   */
  public TidemarkCluster tidemark() {
    return deployment
        .cluster()
        .orElseThrow(
            () -> new IllegalStateException("the cluster is not running; call start() first"));
  }
}
