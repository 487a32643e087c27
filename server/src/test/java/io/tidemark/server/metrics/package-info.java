/** Tests that parse the {@code /metrics} output as Prometheus does. */
@NullMarked
package io.tidemark.server.metrics;

import org.jspecify.annotations.NullMarked;
