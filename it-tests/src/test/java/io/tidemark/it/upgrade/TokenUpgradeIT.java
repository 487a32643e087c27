package io.tidemark.it.upgrade;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.TidemarkctlRunner;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests simple tokens during an upgrade from Tidemark 0.1, which writes them to the Raft log. */
@Tag("long")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class TokenUpgradeIT {
  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  @Test
  void plaintextTokensEndWithTheLastOldMember() throws IOException {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "Tidemark only");
    Build old = Build.firstRelease();
    ProcessCluster cluster =
        clustersExtension.register(
            ClusterSpec.of(3).flags("--bcrypt-cost=4").startAfter(old::install));
    for (String command :
        List.of(
            "downgrade enable 0.1",
            "user add root:p",
            "user grant-role root root",
            "auth enable")) {
      assertEquals(
          0,
          TidemarkctlRunner.of("--endpoints=" + cluster.endpoint(0))
              .with(command.split(" ", -1))
              .run()
              .exitCode());
    }
    upgrade(cluster, 0);
    upgrade(cluster, 1);
    String plaintext = login(cluster.client(0));
    assertEquals(List.of(true, true, true), acceptance(cluster, plaintext));
    assertEquals(List.of(true, true, true), acceptance(cluster, login(cluster.client(2))));

    upgrade(cluster, 2);
    assertEquals(List.of(true, true, true), acceptance(cluster, login(cluster.client(0))));
    assertEquals(List.of(false, false, false), acceptance(cluster, plaintext));
    assertEquals(1, cluster.metrics(0).get("tidemark_feature_level"));
  }

  private static void upgrade(ProcessCluster cluster, int member) {
    cluster.kill(member);
    Build.current().install(cluster.member(member));
    cluster.member(member).start();
    cluster.member(member).awaitReadyLine(Duration.ofMinutes(2));
    cluster.client(member).resetConnectBackoff();
  }

  private static String login(MemberClient client) {
    AuthenticateRequest request =
        AuthenticateRequest.newBuilder().setName("root").setPassword("p").build();
    return client.auth().withWaitForReady().authenticate(request).getToken();
  }

  private static List<Boolean> acceptance(ProcessCluster cluster, String token) {
    return cluster.clients().stream()
        .map(client -> client.withToken(token).get("k").isSuccess())
        .toList();
  }
}
