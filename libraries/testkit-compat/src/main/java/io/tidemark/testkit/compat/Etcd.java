package io.tidemark.testkit.compat;

import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.testcontainers.containers.Network;

/**
 * Replaces {@code io.etcd.jetcd.launcher.Etcd}, from which a test builds an {@link EtcdCluster}.
 */
public final class Etcd {
  /** An image name for {@link EtcdContainer}. It is never pulled. */
  public static final String CONTAINER_IMAGE = "quay.io/coreos/etcd";

  /** The client port inside a container, for {@link EtcdContainer#getMappedPort}. */
  public static final int ETCD_CLIENT_PORT = 2379;

  /** The peer port inside a container. */
  public static final int ETCD_PEER_PORT = 2380;

  private Etcd() {}

  /** Returns a builder for a cluster of one member. */
  public static Builder builder() {
    return new Builder();
  }

  /** Configures a cluster. Not thread-safe. */
  public static final class Builder {
    private String clusterName = UUID.randomUUID().toString();
    private String prefix = "";
    private int nodes = 1;
    private boolean ssl;
    private List<String> args = List.of();
    private boolean mounted = true;

    /**
     * Sets the cluster token, and the name in the target {@code cluster://name}. The default is
     * random.
     */
    public Builder withClusterName(String clusterName) {
      this.clusterName = clusterName;
      return this;
    }

    /**
     * Sets the prefix of the member names, which end with {@code etcd0}, {@code etcd1} and so on.
     */
    public Builder withPrefix(@Nullable String prefix) {
      this.prefix = Objects.requireNonNullElse(prefix, "");
      return this;
    }

    /** Sets the number of members, from 1 to 7. The default is 1. */
    public Builder withNodes(int nodes) {
      this.nodes = nodes;
      return this;
    }

    /**
     * Enables TLS for clients. Each member uses the resources {@code ssl/cert/NAME.pem} and {@code
     * ssl/cert/NAME-key.pem}, or else a generated certificate.
     */
    public Builder withSsl(boolean ssl) {
      this.ssl = ssl;
      return this;
    }

    /** Sets additional flags for every member. */
    public Builder withAdditionalArgs(Collection<String> args) {
      this.args = List.copyOf(args);
      return this;
    }

    /** Sets additional flags for every member. */
    public Builder withAdditionalArgs(String... args) {
      this.args = List.of(args);
      return this;
    }

    /** Sets whether the data survives a stop of the cluster, as it does by default. */
    public Builder withMountedDataDirectory(boolean mounted) {
      this.mounted = mounted;
      return this;
    }

    /** Has no effect: set the level of the logger {@code io.tidemark} instead. */
    public Builder withDebug(boolean debug) {
      return this;
    }

    /** Has no effect, because no container runs. */
    public Builder withImage(String image) {
      return this;
    }

    /** Has no effect, because no container runs. */
    public Builder withNetwork(Network network) {
      return this;
    }

    /** Has no effect, because no container runs. */
    public Builder withUser(String user) {
      return this;
    }

    /** Creates the cluster, which holds no resources until it is started. */
    public EtcdCluster build() {
      return new EtcdCluster(
          clusterName,
          IntStream.range(0, nodes).mapToObj(i -> prefix + "etcd" + i).toList(),
          ssl,
          args,
          mounted);
    }
  }
}
