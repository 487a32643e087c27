package io.tidemark.tools.harness;

import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.Product;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * An immutable specification of a test cluster. Each configuration method returns a modified copy.
 *
 * @param members the cluster size
 * @param product the server that the members run
 * @param flags additional flags for every member
 * @param proxied whether peer traffic goes through proxies (Tidemark only; etcd has no hook for
 *     this)
 * @param peerScheme the scheme of the peer URLs
 * @param jdks the JDK home, by member index, of members that do not use the default JDK
 * @param smallDisks the members whose data directory is on its own small tmpfs
 * @param fakeClocks whether each member has an adjustable wall clock
 * @param powerLoss whether power loss can be simulated for each member
 * @param snapshot the snapshot file that every member is restored from before its first start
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

  /** Returns a spec for the product under test with default flags. */
  public static ClusterSpec of(int members) {
    return of(members, Product.underTest());
  }

  /** Returns a spec for the given product with default flags. */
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

  /** Returns a copy with a proxy on every peer link. */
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

  /** Returns a copy with {@code https} peer URLs. The certificates must be supplied as flags. */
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

  /** Returns a copy in which one member runs on the given JDK. */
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

  /** Returns a copy in which the given members have a small disk. Requires permission to mount. */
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

  /**
   * Returns a copy with an adjustable wall clock for every member. Requires {@link
   * MemberClock#isAvailable}.
   */
  public ClusterSpec withFakeClocks() {
    return new ClusterSpec(
        members, product, flags, proxied, peerScheme, jdks, smallDisks, true, powerLoss, snapshot);
  }

  /**
   * Returns a copy with power loss simulation for every member. Requires {@link
   * PowerLossSimulator#isAvailable}.
   */
  public ClusterSpec withPowerLoss() {
    return new ClusterSpec(
        members, product, flags, proxied, peerScheme, jdks, smallDisks, fakeClocks, true, snapshot);
  }

  /** Returns a copy whose members are restored from a snapshot file. */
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

  /** Starts the cluster and waits until every member serves requests. */
  public ProcessCluster start() {
    return start(UnaryOperator.identity());
  }

  /**
   * Starts the cluster like {@link #start()}, first applying {@code adjust} to each member's spec
   * in index order.
   */
  public ProcessCluster start(UnaryOperator<MemberSpec> adjust) {
    return startAfter(member -> member.setSpec(adjust.apply(member.spec())));
  }

  /** Starts the cluster like {@link #start()}, first passing each member to {@code prepare}. */
  public ProcessCluster startAfter(Consumer<MemberProcess> prepare) {
    return ProcessCluster.start(this, prepare);
  }

  /** Returns the home of an installed JDK with the given feature version, if there is one. */
  public static Optional<Path> installedJdk(int feature) {
    return InstalledJdks.find(feature);
  }

  /** Returns the home of the JDK that {@code scripts/tidemark} selects by default. */
  public static Path newestJdk() {
    return InstalledJdks.newest();
  }
}
