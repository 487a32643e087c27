/**
 * The Prometheus metric types that Dropwizard lacks. Dropwizard is an optional dependency of this
 * module, so a module that uses this package must declare it.
 */
@NullMarked
package io.tidemark.common.metrics;

import org.jspecify.annotations.NullMarked;
