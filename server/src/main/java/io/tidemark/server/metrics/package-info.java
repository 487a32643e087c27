/**
 * The Prometheus text exposition format on top of a Dropwizard registry, and the standard process
 * metrics.
 *
 * <p>This package defines no service-specific metrics. It is used by the code that records metrics
 * and by the {@code /metrics} handler.
 */
@NullMarked
package io.tidemark.server.metrics;

import org.jspecify.annotations.NullMarked;
