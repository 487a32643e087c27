package io.tidemark.it.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests that the Maven artifacts meet the requirements of Maven Central, and that projects can use
 * them.
 */
@Tag("long")
@Timeout(1500)
class PublishIT {
  @Test
  void dryRunSucceeds() {
    Result result =
        ExternalCommand.of(Product.script("publish").toString(), "--dry-run")
            .run(Duration.ofMinutes(20));
    assertEquals(0, result.exitCode(), result::describe);
    String release = TidemarkVersion.TIDEMARK.replace("-SNAPSHOT", "");
    assertEquals("16 artifacts of " + release + " are ready to publish", result.out().strip());
  }
}
