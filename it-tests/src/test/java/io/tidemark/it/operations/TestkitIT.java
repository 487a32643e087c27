package io.tidemark.it.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that an external project can use the testkit as a dependency from a Maven repository. */
@Tag("long")
@Timeout(900)
class TestkitIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  @Test
  void externalProjectCanUseTestkit() {
    Result result = ExternalCommand.of(Product.script("try-testkit").toString()).run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
    assertEquals("5 examples passed", result.out().strip(), result::describe);
  }
}
