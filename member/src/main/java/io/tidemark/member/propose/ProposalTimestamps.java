package io.tidemark.member.propose;

/**
 * The local {@link System#nanoTime} readings at which an entry passed each stage of the write path.
 * Shared by all commands of the entry.
 *
 * @param sentNanos when the entry was first submitted to a leader, which ends the queueing of its
 *     commands
 * @param applyStartNanos when this member began to apply the entry, which was committed by then
 * @param applyEndNanos when its effects became visible to local reads
 */
public record ProposalTimestamps(long sentNanos, long applyStartNanos, long applyEndNanos) {}
