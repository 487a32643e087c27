package io.tidemark.it.security;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.NodeScripts;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.ExternalCommand.Result;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs {@code check-users.js}, which tests password authentication with the Node.js client etcd3.
 */
@Tag("security")
class NodeClientAuthIT {
  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  private static ProcessCluster cluster;

  @BeforeAll
  static void start() {
    cluster = CLUSTERS.startEmbedded(ClusterSpec.of(3).flags("--bcrypt-cost=4"));
    MemberClient client = cluster.client(0);
    AuthFixtures.addRole(client, "keys", "n", "o");
    AuthFixtures.addUser(client, "node", "keys");
    AuthFixtures.addUser(client, "root", "root");
    AuthFixtures.enableAuth(client);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void usersAndKeys(int member) {
    Result result = NodeScripts.run("check-users.js", cluster.endpoint(member));
    assertEquals(0, result.exitCode(), result::describe);
    assertEquals("keys ok\nusers ok\nwrongPassword ok\n", result.out(), result::describe);
  }
}
