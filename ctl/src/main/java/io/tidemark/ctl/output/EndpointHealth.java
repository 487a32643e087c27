package io.tidemark.ctl.output;

import java.time.Duration;

/**
 * Whether one endpoint answers.
 *
 * @param endpoint as the user wrote it
 * @param took time until the answer
 * @param error what went wrong; empty when healthy
 */
public record EndpointHealth(String endpoint, Duration took, String error) {
  public boolean isHealthy() {
    return error.isEmpty();
  }
}
