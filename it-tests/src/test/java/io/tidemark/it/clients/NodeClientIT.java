package io.tidemark.it.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.NodeScripts;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.ExternalCommand.Result;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs {@code src/test/node/check.js}, which uses the Node.js client etcd3, against each member.
 */
@Tag("clients")
class NodeClientIT {
  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  private static ProcessCluster cluster;

  @BeforeAll
  static void start() {
    cluster = CLUSTERS.startEmbedded(ClusterSpec.of(3));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void everydayOperations(int member) {
    Result result = NodeScripts.run("check.js", cluster.endpoint(member));
    assertEquals(0, result.exitCode(), result::describe);
    assertEquals(
        "putGetDelete ok\ntxn ok\nwatch ok\ncompaction ok\nlease ok\nlock ok\nelection ok\n"
            + "membersAndStatus ok\n",
        result.out(),
        result::describe);
  }
}
