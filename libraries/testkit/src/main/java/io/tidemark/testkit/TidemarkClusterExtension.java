package io.tidemark.testkit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.net.URI;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * A JUnit extension that starts and closes a {@link TidemarkCluster}. In a static field, it runs
 * one cluster for all tests of the class. In an instance field, it runs a new cluster for each
 * test. {@link #forSuite} runs one cluster for all test classes.
 *
 * <pre>{@code
 * @RegisterExtension
 * static final TidemarkClusterExtension cluster =
 *     new TidemarkClusterExtension(TidemarkCluster.builder().withNodes(3).withPrefix("lock"));
 * }</pre>
 *
 * <p>Nested test classes share the cluster, as do concurrently running classes that inherit the
 * field. The cluster is closed when the last of them finishes. Thread-safe.
 */
public final class TidemarkClusterExtension
    implements BeforeAllCallback, BeforeEachCallback, AfterEachCallback, AfterAllCallback {
  private final ClusterBuilder builder;
  private final boolean forSuite;

  /**
   * The unique IDs of the running test classes. Empty if the extension is registered in an instance
   * field.
   */
  @GuardedBy("this")
  private final Set<String> classes = new HashSet<>();

  @GuardedBy("this")
  private @Nullable TidemarkCluster running;

  @GuardedBy("this")
  private @Nullable SuiteCluster suite;

  /** Creates the extension. The cluster is not started until JUnit runs the tests. */
  public TidemarkClusterExtension(ClusterBuilder builder) {
    this(builder, false);
  }

  private TidemarkClusterExtension(ClusterBuilder builder, boolean forSuite) {
    this.builder = builder;
    this.forSuite = forSuite;
  }

  /**
   * Creates an extension whose cluster is shared by all test classes that call this method with
   * equal settings. The first of them starts it, and it is closed when JUnit has run all tests.
   *
   * <p>The data remains from class to class. Faults do not: unless another class is still using the
   * cluster, a class finds all members running and connected. If a test has closed the cluster or
   * changed its members, the next class gets a new one.
   */
  public static TidemarkClusterExtension forSuite(ClusterBuilder builder) {
    return new TidemarkClusterExtension(builder, true);
  }

  @Override
  public synchronized void beforeAll(ExtensionContext context) {
    if (running == null) {
      open(context);
    }
    classes.add(context.getUniqueId());
  }

  @Override
  public synchronized void beforeEach(ExtensionContext context) {
    if (classes.isEmpty()) {
      open(context);
    }
  }

  @Override
  public synchronized void afterEach(ExtensionContext context) {
    if (classes.isEmpty()) {
      close();
    }
  }

  /**
   * Closes the cluster if this was the last test class using it. JUnit also calls this method for a
   * class whose {@link #beforeAll} failed or never ran.
   */
  @Override
  public synchronized void afterAll(ExtensionContext context) {
    if (classes.remove(context.getUniqueId()) && classes.isEmpty()) {
      close();
    }
  }

  @GuardedBy("this")
  private void open(ExtensionContext context) {
    suite = forSuite ? SuiteCluster.of(context, builder.settings()) : null;
    running = suite == null ? builder.start() : suite.acquire();
  }

  @GuardedBy("this")
  private void close() {
    if (running != null) {
      if (suite == null) {
        running.close();
      } else {
        suite.release();
      }
      running = null;
    }
  }

  /**
   * Returns the cluster of the current tests.
   *
   * @return the cluster, which the extension closes
   * @throws IllegalStateException if called before the extension has started the cluster or after
   *     it has closed it
   */
  public synchronized TidemarkCluster cluster() {
    if (running == null) {
      throw new IllegalStateException(
          "cluster is not running; it is available only while tests run");
    }
    return running;
  }

  /**
   * Returns the members' client URLs; a shortcut for {@link TidemarkCluster#clientEndpoints}.
   *
   * @return an unmodifiable list in index order
   * @throws IllegalStateException if the cluster is not running
   */
  public List<URI> clientEndpoints() {
    return cluster().clientEndpoints();
  }

  /**
   * Restarts all members; a shortcut for {@link TidemarkCluster#restart}.
   *
   * @throws IllegalStateException if the cluster is not running, or a member does not become ready
   *     in time
   */
  public void restart() {
    cluster().restart();
  }
}
