/**
 * The configuration that a member starts with: IDs, addresses, timeouts and size limits.
 *
 * <p>Contains immutable values that are validated in their constructors, and the two process-level
 * dependencies in {@link io.tidemark.raftcore.config.MemberEnvironment}. Any package may depend on
 * this one.
 */
@NullMarked
package io.tidemark.raftcore.config;

import org.jspecify.annotations.NullMarked;
