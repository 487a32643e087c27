package io.tidemark.testkit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.ExtensionContext;

/** A cluster that JUnit keeps in a store, and closes after the last test. Thread-safe. */
final class SuiteCluster implements AutoCloseable {
  private static final ExtensionContext.Namespace NAMESPACE =
      ExtensionContext.Namespace.create(SuiteCluster.class);

  private final ClusterSettings settings;

  @GuardedBy("this")
  private @Nullable TidemarkCluster cluster;

  @GuardedBy("this")
  private int users;

  private SuiteCluster(ClusterSettings settings) {
    this.settings = settings;
  }

  static SuiteCluster of(ExtensionContext context, ClusterSettings settings) {
    // With several forks, Surefire gives each class its own root context, but the same session.
    return context
        .getStore(ExtensionContext.StoreScope.LAUNCHER_SESSION, NAMESPACE)
        .computeIfAbsent(settings, SuiteCluster::new, SuiteCluster.class);
  }

  /** Returns the running cluster, without the faults that its former users have left. */
  synchronized TidemarkCluster acquire() {
    if (cluster != null && users == 0 && !hasInitialMembers(cluster)) {
      cluster.close();
    }
    if (cluster == null || cluster.isClosed()) {
      cluster = TidemarkCluster.of(settings);
      cluster.start();
    } else if (users == 0) {
      cluster.heal();
      cluster.members().forEach(TidemarkMember::resume);
      cluster.leaseClock().resume();
      cluster.start();
    }
    users++;
    return cluster;
  }

  private static boolean hasInitialMembers(TidemarkCluster cluster) {
    return cluster.membership.all().stream()
        .allMatch(member ->
            member.isInitial() ? cluster.membership.isListed(member) : member.isRemoved());
  }

  synchronized void release() {
    users--;
  }

  @Override
  public synchronized void close() {
    if (cluster != null) {
      cluster.close();
    }
  }
}
