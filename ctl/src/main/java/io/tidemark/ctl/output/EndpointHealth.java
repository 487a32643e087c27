package io.tidemark.ctl.output;

import java.time.Duration;

/**
 * The result of a health check of one endpoint.
 *
 * @param endpoint the endpoint as the user wrote it
 * @param took the duration of the check
 * @param error the reason for the failure; empty if the endpoint is healthy
 */
public record EndpointHealth(String endpoint, Duration took, String error) {
  public boolean isHealthy() {
    return error.isEmpty();
  }
}
