package io.tidemark.it.support;

import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Product;
import java.util.ArrayDeque;
import java.util.Deque;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;

/**
 * A JUnit extension that closes clusters and other resources after a test or test class, and prints
 * the recent output of every member when a test fails.
 */
public final class ClustersExtension
    implements AfterEachCallback, AfterAllCallback, TestExecutionExceptionHandler {
  private final boolean shared;
  private final Deque<AutoCloseable> resources = new ArrayDeque<>();

  private ClustersExtension(boolean shared) {
    this.shared = shared;
  }

  /**
   * Returns an extension for a static field, which closes its resources after the last test of the
   * class.
   */
  public static ClustersExtension perClass() {
    return new ClustersExtension(true);
  }

  /** Returns an extension for an instance field, which closes its resources after each test. */
  public static ClustersExtension perTest() {
    return new ClustersExtension(false);
  }

  /** Starts a cluster and registers it for closing. */
  public ProcessCluster start(ClusterSpec spec) {
    return register(spec.start());
  }

  /** Starts a cluster whose members are {@link #embedded}, and registers it for closing. */
  public ProcessCluster startEmbedded(ClusterSpec spec) {
    return start(embedded(spec));
  }

  /**
   * Starts a cluster whose members run in this JVM whatever {@code it.embedded} says, so that they
   * reach the failpoints that a test enables. Registers it for closing.
   */
  public ProcessCluster startWithFailpoints(ClusterSpec spec) {
    return start(spec.launchedBy(EmbeddedProcess::new));
  }

  /**
   * Returns a spec whose Tidemark members run in this JVM, unless {@code -Dit.embedded=false} is
   * set. That suits a test that needs no signal, log, environment variable, memory limit or real
   * crash; see {@link EmbeddedProcess}.
   */
  public static ClusterSpec embedded(ClusterSpec spec) {
    boolean embed =
        spec.product() == Product.TIDEMARK && !"false".equals(System.getProperty("it.embedded"));
    return embed ? spec.launchedBy(EmbeddedProcess::new) : spec;
  }

  /** Registers a resource for closing. Resources are closed in reverse order of registration. */
  public <T extends AutoCloseable> T register(T resource) {
    resources.push(resource);
    return resource;
  }

  @Override
  public void handleTestExecutionException(ExtensionContext context, Throwable failure)
      throws Throwable {
    System.out.println("==== " + context.getDisplayName() + " failed: " + failure);
    System.out.println("==== output of the members:");
    System.out.println(ProcessCluster.logsOfAllClusters());
    throw failure;
  }

  @Override
  public void afterEach(ExtensionContext context) throws Exception {
    if (!shared) {
      closeAll();
    }
  }

  @Override
  public void afterAll(ExtensionContext context) throws Exception {
    closeAll();
  }

  private void closeAll() throws Exception {
    while (!resources.isEmpty()) {
      resources.pop().close();
    }
  }
}
