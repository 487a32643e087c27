package io.tidemark.it.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Follows "With a standby" of the migration guide, under a real API server that is in use. */
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class StandbyMigrationIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();
  @TempDir Path directory;

  private final AtomicBoolean done = new AtomicBoolean();
  private final Queue<String> acknowledged = new ConcurrentLinkedQueue<>();

  @Test
  void anApiServerMovesWithoutALostWriteOrAMissedEvent() throws IOException {
    ProcessCluster etcd = clusters.start(ClusterSpec.of(1, Product.ETCD));
    String source = "http://" + etcd.endpoint(0);
    List<String> guide =
        Files.readAllLines(Product.repositoryRoot().resolve("docs/guides/migrating-from-etcd.md"));
    assertTrue(documented(guide, "preflight", source).contains("Version 3.7"));
    ProcessCluster standby =
        clusters.start(ClusterSpec.of(3, Product.TIDEMARK).flags("--standby-of=" + source));
    FailoverBalancer balancer =
        clusters.register(
            new FailoverBalancer(
                List.of(
                    etcd.member(0).spec().clientPort(), standby.member(0).spec().clientPort())));
    ExternalCommand kubectl =
        new KubeControlPlane(clusters, directory, List.of("--etcd-servers=" + balancer.url()))
            .kubectl;
    Path events = directory.resolve("events");
    clusters.register(
        kubectl.withArgs("get", "configmaps", "--watch", "--output=name").start(events));
    CompletableFuture<Void> load =
        CompletableFuture.runAsync(() -> write(kubectl), Thread.ofVirtual()::start);

    try {
      awaitWrites(20);
      assertTrue(documented(guide, "status", standby.endpoints()).contains("following"));
      assertTrue(documented(guide, "verify", standby.endpoints()).startsWith("Equal at revision"));
      ProcessCluster rehearsal =
          clusters.startEmbedded(
              ClusterSpec.of(1, Product.TIDEMARK)
                  .flags("--standby-of=http://" + standby.endpoint(0)));
      assertTrue(documented(guide, "promote", rehearsal.endpoints()).contains("rehearsal"));
      rehearsal.client(0).put("rehearsed", "").orThrow();
      rehearsal.kill(0);
      awaitWrites(5);
      String promoted = documented(guide, "promote", standby.endpoints());
      System.out.print(promoted);
      assertTrue(promoted.contains("The source takes no writes"), promoted);
      etcd.kill(0);
      awaitWrites(20);
    } finally {
      done.set(true);
    }
    load.join();

    List<String> stored =
        Commands.run(kubectl.withArgs("get", "configmaps", "--output=name"))
            .lines()
            .sorted()
            .toList();
    assertTrue(stored.containsAll(acknowledged));
    // The watch of kubectl ends if the API server has to list the objects again.
    Await.until("every event, once", TIMEOUT, () -> sortedLines(events).equals(stored));
    assertEquals("", Commands.run(ctl(standby.endpoints(), "alarm", "list")));
  }

  /** Runs the guide's command of that name, and returns its output. */
  private static String documented(List<String> guide, String name, String endpoints) {
    String line =
        guide.stream()
            .filter(each -> each.startsWith("tidemarkctl") && each.contains("standby " + name))
            .findFirst()
            .orElseThrow();
    return Commands.run(ctl(endpoints, line.substring(line.indexOf("standby ")).split(" ", -1)));
  }

  private static ExternalCommand ctl(String endpoints, String... arguments) {
    return ExternalCommand.of(Product.script("tidemarkctl").toString(), "--endpoints=" + endpoints)
        .withArgs(arguments);
  }

  private void write(ExternalCommand kubectl) {
    for (int i = 0; !done.get(); i++) {
      if (kubectl.withArgs("create", "configmap", "c" + i).run(TIMEOUT).exitCode() == 0) {
        acknowledged.add("configmap/c" + i);
      }
    }
  }

  private void awaitWrites(int further) {
    int target = acknowledged.size() + further;
    Await.until("further writes", TIMEOUT, () -> acknowledged.size() >= target);
  }

  private static List<String> sortedLines(Path file) {
    try {
      return Files.readAllLines(file).stream().sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
