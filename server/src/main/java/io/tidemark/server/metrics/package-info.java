/**
 * Exports a Dropwizard registry and the process and JVM metrics through the Prometheus client
 * library.
 *
 * <p>The resource {@code metrics.properties} gives the type and help text of each metric family.
 * The library is not loaded before the first scrape, and its global registry is not used.
 */
@NullMarked
package io.tidemark.server.metrics;

import org.jspecify.annotations.NullMarked;
