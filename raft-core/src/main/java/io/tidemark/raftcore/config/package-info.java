/**
 * The immutable configuration that a member starts with: IDs, addresses, timeouts and size limits.
 *
 * <p>Values only, immutable, checked in their constructors; {@link
 * io.tidemark.raftcore.config.MemberEnvironment} holds the two functions that a process brings.
 * Anyone may depend on it; it depends on the limits of the store and of the watches alone.
 */
@NullMarked
package io.tidemark.raftcore.config;

import org.jspecify.annotations.NullMarked;
