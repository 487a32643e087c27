package io.tidemark.testkit;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Configures and creates a {@link TidemarkCluster}. Obtain an instance from {@link
 * TidemarkCluster#builder}.
 *
 * <p>Not thread-safe. A builder can be reused to create several clusters.
 */
public final class ClusterBuilder {
  private static final int MAX_MEMBERS = 7;
  private static final int MAX_PORT = 65_535;

  private int nodes = 1;
  private String prefix = "tidemark";
  private boolean ssl;
  private List<String> additionalArgs = List.of();
  private final Map<Integer, List<String>> memberArgs = new HashMap<>();
  private Map<String, String> environment = Map.of();
  private List<String> memberNames = List.of();
  private List<Integer> clientPorts = List.of();
  private @Nullable Path snapshot;
  private @Nullable Path directory;
  private Duration startTimeout = Duration.ofSeconds(60);

  ClusterBuilder() {}

  /**
   * Sets the number of members. The default is 1.
   *
   * @param count the number of members, from 1 to 7
   * @throws IllegalArgumentException if {@code count} is out of range
   */
  public ClusterBuilder withNodes(int count) {
    if (count < 1 || count > MAX_MEMBERS) {
      throw new IllegalArgumentException(
          "number of nodes must be between 1 and " + MAX_MEMBERS + ", got " + count);
    }
    this.nodes = count;
    return this;
  }

  /**
   * Sets the prefix for the names of the members, their threads and the temporary directory. It is
   * also the cluster token. The default is {@code tidemark}.
   *
   * @param namePrefix the prefix; members are named {@code <prefix>-0}, {@code <prefix>-1} and so
   *     on
   */
  public ClusterBuilder withPrefix(String namePrefix) {
    this.prefix = namePrefix;
    return this;
  }

  /**
   * Names the members, in index order. Further members are named after the prefix.
   *
   * @throws IllegalArgumentException if a name is repeated
   */
  public ClusterBuilder withMemberNames(String... names) {
    if (Stream.of(names).distinct().count() < names.length) {
      throw new IllegalArgumentException("member names must differ, got " + List.of(names));
    }
    this.memberNames = List.of(names);
    return this;
  }

  /**
   * Fixes the ports of the client endpoints on 127.0.0.1, for code that cannot be given an
   * endpoint. By default, free ports are used.
   *
   * @param ports the ports in index order; a member without one, or with 0, gets a free port
   * @throws IllegalArgumentException if a port is out of range
   */
  public ClusterBuilder withClientPorts(int... ports) {
    for (int port : ports) {
      if (port < 0 || port > MAX_PORT) {
        throw new IllegalArgumentException(
            "a client port must be between 0 and " + MAX_PORT + ", got " + port);
      }
    }
    this.clientPorts = IntStream.of(ports).boxed().toList();
    return this;
  }

  /**
   * Enables TLS on the client endpoints, with certificates generated for this cluster; see {@link
   * TidemarkCluster#certificates}. To require client certificates too, pass {@code
   * --client-cert-auth} to {@link #withAdditionalArgs(String...)}. TLS is off by default.
   */
  public ClusterBuilder withSsl(boolean enabled) {
    this.ssl = enabled;
    return this;
  }

  /**
   * Sets additional flags for every member, replacing those of an earlier call. The flags are
   * validated when the members start.
   *
   * @param args etcd-style flags, such as {@code --max-txn-ops=256}
   */
  public ClusterBuilder withAdditionalArgs(String... args) {
    return withAdditionalArgs(List.of(args));
  }

  /**
   * Sets additional flags for every member, like {@link #withAdditionalArgs(String...)}.
   *
   * @param args etcd-style flags; the collection is copied
   */
  public ClusterBuilder withAdditionalArgs(Collection<String> args) {
    this.additionalArgs = List.copyOf(args);
    return this;
  }

  /**
   * Sets flags for the member with the given index, which take precedence over those for every
   * member.
   */
  public ClusterBuilder withMemberArgs(int index, String... args) {
    memberArgs.put(index, List.of(args));
    return this;
  }

  /**
   * Sets the {@code ETCD_*} environment variables that every member reads. Those of the JVM are
   * ignored. As in etcd, a setting must not be given both as a variable and as a flag.
   */
  public ClusterBuilder withEnvironment(Map<String, String> variables) {
    this.environment = Map.copyOf(variables);
    return this;
  }

  /**
   * Restores a snapshot file into the new cluster, as {@code etcdutl snapshot restore} does: keys
   * with their history, leases, users and roles. A cluster that reopens a {@linkplain
   * #withDataDirectory data directory} keeps its own data instead.
   *
   * @param file a snapshot of Tidemark or etcd, or the file {@code member/snap/db} of a stopped
   *     etcd member; it is only read
   */
  public ClusterBuilder withSnapshot(Path file) {
    this.snapshot = file;
    return this;
  }

  /**
   * Stores the cluster's data in a directory that is kept when the cluster is closed. A later
   * cluster with the same prefix and size can reopen it. By default the data is in a temporary
   * directory that is deleted on close.
   *
   * @param dataDirectory the parent of the members' data directories; created if it does not exist
   */
  public ClusterBuilder withDataDirectory(Path dataDirectory) {
    this.directory = dataDirectory;
    return this;
  }

  /**
   * Sets how long to wait for a member to become ready, or for a membership change. The default is
   * one minute.
   */
  public ClusterBuilder withStartTimeout(Duration timeout) {
    this.startTimeout = timeout;
    return this;
  }

  /**
   * Creates the cluster without starting it. The cluster binds its ports immediately, so it must be
   * closed even if it is never started.
   *
   * @throws IllegalArgumentException if the data directory belongs to a cluster of a different size
   * @throws IllegalStateException if the TLS certificates cannot be generated
   * @throws java.io.UncheckedIOException if the data directory cannot be created, read or written,
   *     a fixed port is in use, or the snapshot file cannot be restored
   */
  public TidemarkCluster build() {
    return TidemarkCluster.of(settings());
  }

  /**
   * Creates and starts the cluster, and blocks until all members are ready.
   *
   * @return the running cluster, which the caller must close
   * @throws IllegalArgumentException if a flag is invalid, or the data directory belongs to a
   *     cluster of a different size
   * @throws IllegalStateException if a member does not become ready within the start timeout
   * @throws java.io.UncheckedIOException if the data directory, a fixed port or the snapshot file
   *     is not usable, or a member fails to start
   */
  public TidemarkCluster start() {
    TidemarkCluster cluster = build();
    cluster.start();
    return cluster;
  }

  ClusterSettings settings() {
    return new ClusterSettings(
        nodes,
        prefix,
        memberNames,
        clientPorts,
        ssl,
        additionalArgs,
        Map.copyOf(memberArgs),
        environment,
        directory,
        snapshot,
        startTimeout);
  }
}
