/**
 * The connections of {@code tidemarkctl} to a cluster: endpoints, TLS and token authentication, as
 * configured by the global options.
 */
@NullMarked
package io.tidemark.ctl.client;

import org.jspecify.annotations.NullMarked;
