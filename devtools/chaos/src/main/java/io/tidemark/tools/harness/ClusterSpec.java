package io.tidemark.tools.harness;

import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.Product;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The specification of a test cluster. Each configuration method returns a modified copy; a spec
 * does not change once it has been returned.
 */
public final class ClusterSpec {
  final int members;
  final Product product;
  final List<String> flags = new ArrayList<>();
  Set<Integer> smallDisks = Set.of();
  String peerScheme = "http";
  MemberProcess.@Nullable Launcher launcher;
  boolean proxied;
  boolean fakeClocks;
  boolean powerLoss;
  Optional<Path> snapshot = Optional.empty();

  private ClusterSpec(int members, Product product) {
    this.members = members;
    this.product = product;
  }

  private ClusterSpec with(Consumer<ClusterSpec> change) {
    ClusterSpec copy = new ClusterSpec(members, product);
    copy.flags.addAll(flags);
    copy.smallDisks = smallDisks;
    copy.peerScheme = peerScheme;
    copy.launcher = launcher;
    copy.proxied = proxied;
    copy.fakeClocks = fakeClocks;
    copy.powerLoss = powerLoss;
    copy.snapshot = snapshot;
    change.accept(copy);
    return copy;
  }

  /** Returns a spec for the product under test with default flags. */
  public static ClusterSpec of(int members) {
    return of(members, Product.underTest());
  }

  /** Returns a spec for the given product with default flags. */
  public static ClusterSpec of(int members, Product product) {
    return new ClusterSpec(members, product);
  }

  public Product product() {
    return product;
  }

  /** Returns a copy with additional flags for every member. */
  public ClusterSpec flags(String... more) {
    return with(copy -> copy.flags.addAll(List.of(more)));
  }

  /** Returns a copy whose members, including those added later, are started by a launcher. */
  public ClusterSpec launchedBy(MemberProcess.Launcher custom) {
    return with(copy -> copy.launcher = custom);
  }

  /** Returns a copy with a proxy on every peer link. etcd has no hook for this. */
  public ClusterSpec withPeerProxies() {
    return with(copy -> copy.proxied = true);
  }

  /** Returns a copy with {@code https} peer URLs. The certificates must be supplied as flags. */
  public ClusterSpec withPeerTls() {
    return with(copy -> copy.peerScheme = "https");
  }

  /** Returns a copy in which the given members have a small disk. Requires permission to mount. */
  public ClusterSpec smallDisks(Set<Integer> memberIndexes) {
    return with(copy -> copy.smallDisks = Set.copyOf(memberIndexes));
  }

  /**
   * Returns a copy with an adjustable wall clock for every member. Requires {@link
   * MemberClock#isAvailable}.
   */
  public ClusterSpec withFakeClocks() {
    return with(copy -> copy.fakeClocks = true);
  }

  /**
   * Returns a copy with power loss simulation for every member. Requires {@link
   * PowerLossSimulator#isAvailable}.
   */
  public ClusterSpec withPowerLoss() {
    return with(copy -> copy.powerLoss = true);
  }

  /** Returns a copy whose members are restored from a snapshot file. */
  public ClusterSpec restoredFrom(Path file) {
    return with(copy -> copy.snapshot = Optional.of(file));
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

  /** Returns the home of the JDK that {@code scripts/tidemark} selects by default. */
  public static Path newestJdk() {
    return InstalledJdks.newest();
  }
}
