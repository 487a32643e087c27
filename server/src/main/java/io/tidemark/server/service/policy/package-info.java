/** Implements the {@code tidemarkpb.Policies} service, which manages the policy table. */
@NullMarked
package io.tidemark.server.service.policy;

import org.jspecify.annotations.NullMarked;
