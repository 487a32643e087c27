package io.tidemark.tools.process;

import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The immutable launch configuration of one member.
 *
 * @param name the member's name
 * @param clientPort the loopback port for client traffic
 * @param peerPort the loopback port for peer traffic
 * @param peerScheme {@code http} or {@code https}
 * @param home the cluster's directory, which must exist; the data directory and log file in it are
 *     named after the member
 * @param initialCluster the value of {@code --initial-cluster}
 * @param flags additional flags, which override those derived from the other components
 * @param environment variables added to the test's own environment
 */
public record MemberSpec(
    String name,
    int clientPort,
    int peerPort,
    String peerScheme,
    Path home,
    String initialCluster,
    List<String> flags,
    Map<String, String> environment) {
  public MemberSpec {
    flags = List.copyOf(flags);
    environment = Map.copyOf(environment);
  }

  public Path dataDir() {
    return home.resolve(name);
  }

  public URI clientUrl() {
    return URI.create("http://127.0.0.1:" + clientPort);
  }

  public URI peerUrl() {
    return URI.create(peerScheme + "://127.0.0.1:" + peerPort);
  }

  /** Returns the client endpoint as {@code host:port}. */
  public String endpoint() {
    return "127.0.0.1:" + clientPort;
  }

  /** Returns a copy with additional environment variables. */
  public MemberSpec withEnvironment(Map<String, String> added) {
    Map<String, String> all = new HashMap<>(environment);
    all.putAll(added);
    return new MemberSpec(name, clientPort, peerPort, peerScheme, home, initialCluster, flags, all);
  }

  /** Returns a copy with additional flags, which override earlier ones. */
  public MemberSpec withFlags(String... added) {
    List<String> all = new ArrayList<>(flags);
    all.addAll(List.of(added));
    return withInitialCluster(initialCluster, all);
  }

  /** Returns the bootstrap flags, which {@code snapshot restore} also accepts. */
  public List<String> initialClusterFlags() {
    return List.of(
        "--name=" + name,
        "--data-dir=" + dataDir(),
        "--initial-advertise-peer-urls=" + peerUrl(),
        "--initial-cluster=" + initialCluster,
        "--initial-cluster-token=it-" + home.getFileName());
  }

  /** Returns a copy with the initial cluster and the additional flags replaced. */
  public MemberSpec withInitialCluster(String cluster, List<String> newFlags) {
    return new MemberSpec(
        name, clientPort, peerPort, peerScheme, home, cluster, newFlags, environment);
  }

  /** Returns all flags that the member is started with. */
  public List<String> allFlags() {
    List<String> args = new ArrayList<>(initialClusterFlags());
    args.add("--listen-client-urls=" + clientUrl());
    args.add("--advertise-client-urls=" + clientUrl());
    args.add("--listen-peer-urls=" + peerUrl());
    args.add("--initial-cluster-state=new");
    args.addAll(flags);
    return args;
  }
}
