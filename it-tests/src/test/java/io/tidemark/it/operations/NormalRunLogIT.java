package io.tidemark.it.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.Product;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the log output of a member during a run without failures. */
@Tag("operations")
class NormalRunLogIT {
  private static final int SIGTERM_EXIT_CODE = 0;

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  /** Every line must be a JSON object at info level. */
  @Test
  void startAndStopWriteNoErrors() {
    Assumptions.assumeTrue(Product.underTest() == Product.TIDEMARK);
    // Raise the slow request thresholds, so that a busy machine causes no warnings.
    ProcessCluster cluster =
        clustersExtension.start(
            ClusterSpec.of(1)
                .flags("--warning-apply-duration=1m", "--warning-unary-request-duration=1m"));
    MemberProcess member = cluster.member(0);
    assertTrue(cluster.client(0).put("quiet", "1").isSuccess());
    member.terminate();
    assertEquals(SIGTERM_EXIT_CODE, member.awaitExit(Duration.ofSeconds(20)));
    List<String> lines = member.output().lines();
    assertTrue(lines.size() >= 3, () -> String.join("\n", lines));
    for (String line : lines) {
      JsonObject entry = JsonParser.parseString(line).getAsJsonObject();
      assertTrue(entry.keySet().containsAll(Set.of("level", "ts", "caller", "msg")), line);
      assertEquals("info", entry.get("level").getAsString(), line);
    }
  }
}
