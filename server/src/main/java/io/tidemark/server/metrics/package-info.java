/**
 * Prometheus's text exposition format over a Dropwizard registry, and the standard process metrics.
 *
 * <p>No figures of any service. Used by whatever counts, and by the metrics page.
 */
@NullMarked
package io.tidemark.server.metrics;

import org.jspecify.annotations.NullMarked;
