/**
 * The write path from a command to a Raft entry: batching, submitting or forwarding, retries,
 * deadlines and results.
 *
 * <p>{@code Proposer} decides, and {@link io.tidemark.member.propose.ProposerDriver} acts. The
 * other mutable classes belong to the proposer, and are not thread-safe.
 */
@NullMarked
package io.tidemark.member.propose;

import org.jspecify.annotations.NullMarked;
