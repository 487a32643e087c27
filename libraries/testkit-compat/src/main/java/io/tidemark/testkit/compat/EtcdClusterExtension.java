package io.tidemark.testkit.compat;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.net.URI;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.testcontainers.containers.Network;

/**
 * Replaces {@code io.etcd.jetcd.test.EtcdClusterExtension}. In a static field, it runs one cluster
 * for all tests of the class. In an instance field, it runs a new cluster for each test.
 * Thread-safe.
 */
public final class EtcdClusterExtension
    implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {
  private final EtcdCluster cluster;

  /** The unique IDs of the running classes and tests. */
  @GuardedBy("this")
  private final Set<String> users = new HashSet<>();

  private EtcdClusterExtension(EtcdCluster cluster) {
    this.cluster = cluster;
  }

  /** Returns a builder for a cluster of one member. */
  public static Builder builder() {
    return new Builder();
  }

  /** Returns the started cluster with the given name, or null. */
  public static @Nullable EtcdCluster cluster(String clusterName) {
    return EtcdCluster.BY_NAME.get(clusterName);
  }

  /** Returns the cluster, which the extension starts and closes. */
  public EtcdCluster cluster() {
    return cluster;
  }

  /** See {@link EtcdCluster#clusterName}. */
  public String clusterName() {
    return cluster.clusterName();
  }

  /** See {@link EtcdCluster#clientEndpoints}. */
  public List<URI> clientEndpoints() {
    return cluster.clientEndpoints();
  }

  /** See {@link EtcdCluster#peerEndpoints}. */
  public List<URI> peerEndpoints() {
    return cluster.peerEndpoints();
  }

  /** Restarts the cluster without a delay. */
  public void restart() {
    restart(0, TimeUnit.SECONDS);
  }

  /** Stops the cluster, and starts it after the delay. */
  public void restart(long delay, TimeUnit unit) {
    try {
      cluster.restart(delay, unit);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted during a restart", e);
    }
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    beforeEach(context);
  }

  @Override
  public synchronized void beforeEach(ExtensionContext context) {
    if (users.isEmpty()) {
      cluster.start();
    }
    users.add(context.getUniqueId());
  }

  @Override
  public synchronized void afterEach(ExtensionContext context) {
    if (users.remove(context.getUniqueId()) && users.isEmpty()) {
      cluster.close();
    }
  }

  @Override
  public void afterAll(ExtensionContext context) {
    afterEach(context);
  }

  /** Configures the extension. Not thread-safe. */
  public static final class Builder {
    private final Etcd.Builder builder = Etcd.builder();

    /** See {@link Etcd.Builder#withClusterName}. */
    public Builder withClusterName(String clusterName) {
      builder.withClusterName(clusterName);
      return this;
    }

    /** See {@link Etcd.Builder#withPrefix}. */
    public Builder withPrefix(@Nullable String prefix) {
      builder.withPrefix(prefix);
      return this;
    }

    /** See {@link Etcd.Builder#withNodes}. */
    public Builder withNodes(int nodes) {
      builder.withNodes(nodes);
      return this;
    }

    /** See {@link Etcd.Builder#withSsl}. */
    public Builder withSsl(boolean ssl) {
      builder.withSsl(ssl);
      return this;
    }

    /** See {@link Etcd.Builder#withAdditionalArgs}. */
    public Builder withAdditionalArgs(Collection<String> args) {
      builder.withAdditionalArgs(args);
      return this;
    }

    /** See {@link Etcd.Builder#withAdditionalArgs}. */
    public Builder withAdditionalArgs(String... args) {
      builder.withAdditionalArgs(args);
      return this;
    }

    /** See {@link Etcd.Builder#withMountedDataDirectory}. */
    public Builder withMountDirectory(boolean mounted) {
      builder.withMountedDataDirectory(mounted);
      return this;
    }

    /** See {@link Etcd.Builder#withDebug}. */
    public Builder withDebug(boolean debug) {
      builder.withDebug(debug);
      return this;
    }

    /** See {@link Etcd.Builder#withImage}. */
    public Builder withImage(String image) {
      builder.withImage(image);
      return this;
    }

    /** See {@link Etcd.Builder#withNetwork}. */
    public Builder withNetwork(Network network) {
      builder.withNetwork(network);
      return this;
    }

    /** See {@link Etcd.Builder#withUser}. */
    public Builder withUser(String user) {
      builder.withUser(user);
      return this;
    }

    /** Creates the extension. */
    public EtcdClusterExtension build() {
      return new EtcdClusterExtension(builder.build());
    }
  }
}
