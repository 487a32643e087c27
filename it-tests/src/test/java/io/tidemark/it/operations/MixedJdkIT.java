package io.tidemark.it.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.checker.EventLog;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.HistoryAssertions;
import io.tidemark.tools.chaos.history.KvOperation;
import io.tidemark.tools.chaos.history.KvWorkload;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests that members on the oldest and the newest supported JDK stay consistent within one cluster.
 */
@Tag("long")
class MixedJdkIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  @Test
  void membersOnDifferentJdksStayConsistent() throws IOException {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "etcd needs no JDK");
    Optional<Path> old = ClusterSpec.installedJdk(17);
    Path recent = ClusterSpec.newestJdk();
    assumeTrue(old.isPresent(), "no JDK 17 is installed");
    boolean newer = !java(old.get()).equals(java(recent));
    System.out.println(
        newer
            ? "members on " + old.get() + " and " + recent
            : "NO JDK NEWER THAN 17: skipping the mixed-JDK test");
    assumeTrue(newer, "no JDK newer than 17 is installed");
    ProcessCluster cluster =
        clustersExtension.start(ClusterSpec.of(3).withJdk(0, old.get()).withJdk(1, recent));
    assertEquals(java(old.get()), executable(cluster, 0));
    assertEquals(java(recent), executable(cluster, 1));

    List<KvOperation> history = new ArrayList<>();
    for (int down = 0; down < 2; down++) {
      try (KvWorkload load = KvWorkload.start("j" + down + "c", cluster.clients(), 6, 5, down)) {
        load.awaitChanges(100, TIMEOUT);
        cluster.kill(down);
        load.awaitChanges(100, TIMEOUT);
        history.addAll(load.stop());
      }
      cluster.restart(down);
    }
    HistoryAssertions.assertHistory(
        new EventLog(ReplicaStates.assertConsistent(cluster).events()), history);
  }

  private static Path java(Path home) throws IOException {
    return home.resolve("bin/java").toRealPath();
  }

  private static Path executable(ProcessCluster cluster, int member) throws IOException {
    return Path.of("/proc", Long.toString(cluster.member(member).pid()), "exe").toRealPath();
  }
}
