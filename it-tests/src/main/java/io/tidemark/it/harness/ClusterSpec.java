package io.tidemark.it.harness;

import io.tidemark.it.process.MemberSpec;
import io.tidemark.it.process.Product;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * What a cluster is to look like. Each method gives a changed copy.
 *
 * @param members how many
 * @param product what they run
 * @param flags further flags of every member
 * @param proxied whether proxies stand between members (ours only: etcd has no hook for it)
 * @param peerScheme of the URLs between members
 * @param jdks members that run on a JDK of their own
 * @param smallDisks members whose data directory is a small file system of its own
 * @param fakeClocks whether each member has a clock that can be set
 * @param powerLoss whether each member has a switch that takes its power
 * @param snapshot file that every member is restored from before its first start
 */
public record ClusterSpec(
    int members,
    Product product,
    List<String> flags,
    boolean proxied,
    String peerScheme,
    Map<Integer, Path> jdks,
    Set<Integer> smallDisks,
    boolean fakeClocks,
    boolean powerLoss,
    Optional<Path> snapshot) {
  public ClusterSpec {
    flags = List.copyOf(flags);
    jdks = Map.copyOf(jdks);
    smallDisks = Set.copyOf(smallDisks);
  }

  /** Members of the product under test with default flags. */
  public static ClusterSpec of(int members) {
    return of(members, Product.underTest());
  }

  /** Members of this product with default flags. */
  public static ClusterSpec of(int members, Product product) {
    return new ClusterSpec(
        members,
        product,
        List.of(),
        false,
        "http",
        Map.of(),
        Set.of(),
        false,
        false,
        Optional.empty());
  }

  public ClusterSpec flags(String... more) {
    List<String> all = new ArrayList<>(flags);
    all.addAll(List.of(more));
    return new ClusterSpec(
        members,
        product,
        all,
        proxied,
        peerScheme,
        jdks,
        smallDisks,
        fakeClocks,
        powerLoss,
        snapshot);
  }

  /** The same with a proxy on every link. */
  public ClusterSpec withPeerProxies() {
    return new ClusterSpec(
        members,
        product,
        flags,
        true,
        peerScheme,
        jdks,
        smallDisks,
        fakeClocks,
        powerLoss,
        snapshot);
  }

  /** The same with members that talk under TLS; the flags say with which certificates. */
  public ClusterSpec withPeerTls() {
    return new ClusterSpec(
        members,
        product,
        flags,
        proxied,
        "https",
        jdks,
        smallDisks,
        fakeClocks,
        powerLoss,
        snapshot);
  }

  /** The same with one member on another JDK. */
  public ClusterSpec withJdk(int member, Path home) {
    Map<Integer, Path> all = new HashMap<>(jdks);
    all.put(member, home);
    return new ClusterSpec(
        members,
        product,
        flags,
        proxied,
        peerScheme,
        all,
        smallDisks,
        fakeClocks,
        powerLoss,
        snapshot);
  }

  /** The same with a small disk for some members; needs the right to mount. */
  public ClusterSpec smallDisks(Set<Integer> memberIndexes) {
    return new ClusterSpec(
        members,
        product,
        flags,
        proxied,
        peerScheme,
        jdks,
        memberIndexes,
        fakeClocks,
        powerLoss,
        snapshot);
  }

  /** The same with a clock of its own for every member; needs {@link MemberClock#isAvailable}. */
  public ClusterSpec withFakeClocks() {
    return new ClusterSpec(
        members, product, flags, proxied, peerScheme, jdks, smallDisks, true, powerLoss, snapshot);
  }

  /** The same with a switch for every member; needs {@link PowerLossSimulator#isAvailable}. */
  public ClusterSpec withPowerLoss() {
    return new ClusterSpec(
        members, product, flags, proxied, peerScheme, jdks, smallDisks, fakeClocks, true, snapshot);
  }

  /** The same, restored from a snapshot file. */
  public ClusterSpec restoredFrom(Path file) {
    return new ClusterSpec(
        members,
        product,
        flags,
        proxied,
        peerScheme,
        jdks,
        smallDisks,
        fakeClocks,
        powerLoss,
        Optional.of(file));
  }

  /** Starts it and waits until every member serves. */
  public ProcessCluster start() {
    return start(UnaryOperator.identity());
  }

  /** As {@link #start()}, with each member's spec adjusted first, in the order of the members. */
  public ProcessCluster start(UnaryOperator<MemberSpec> adjust) {
    return ProcessCluster.start(this, adjust);
  }

  /** The home of an installed JDK of this feature version. */
  public static Optional<Path> installedJdk(int feature) {
    return InstalledJdks.find(feature);
  }

  /** The home of the JDK that {@code scripts/tidemark} takes by itself. */
  public static Path newestJdk() {
    return InstalledJdks.newest();
  }
}
