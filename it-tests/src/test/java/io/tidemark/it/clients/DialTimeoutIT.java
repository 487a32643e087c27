package io.tidemark.it.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that tidemarkctl, like etcdctl, waits for a member that is not listening yet. */
@Tag("clients")
@Timeout(120)
class DialTimeoutIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  @Test
  void commandSucceedsOnceTheMemberListensAndFailsAfterTheTimeout() {
    ProcessCluster cluster = clustersExtension.startEmbedded(ClusterSpec.of(1));
    cluster.member(0).kill();
    ExternalCommand put =
        ExternalCommand.of(
            Product.script("tidemarkctl").toString(),
            "--endpoints=" + cluster.endpoint(0),
            "put",
            "a",
            "b");
    CompletableFuture<Result> waiting =
        CompletableFuture.supplyAsync(
            () -> put.withArgs("--dial-timeout=60s", "--command-timeout=30s").run(TIMEOUT));

    Result impatient = put.withArgs("--dial-timeout=1s").run(TIMEOUT);
    assertEquals(2, impatient.exitCode(), impatient::describe);
    assertTrue(
        impatient.err().contains(": connection refused; check --endpoints"), impatient::describe);
    assertFalse(waiting.isDone());

    cluster.member(0).start();
    assertEquals(new Result(0, "OK\n", ""), waiting.join());
  }
}
