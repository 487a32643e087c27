package io.tidemark.member.propose;

/**
 * A snapshot of the proposer's backlog.
 *
 * @param commands the number of commands accepted but not yet completed
 * @param queuedBytes the size of the commands that are not yet in a batch
 */
public record ProposerStats(int commands, long queuedBytes) {}
