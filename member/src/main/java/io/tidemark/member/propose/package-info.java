/**
 * The write path from a command to a Raft entry: batching, submitting or forwarding, retries,
 * deadlines and results.
 *
 * <p>Independent of how the log is replicated. The proposer thread forms and sends batches; callers
 * only enqueue, and the completion thread only completes futures.
 */
@NullMarked
package io.tidemark.member.propose;

import org.jspecify.annotations.NullMarked;
