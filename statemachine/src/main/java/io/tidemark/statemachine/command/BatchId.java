package io.tidemark.statemachine.command;

/**
 * Identifies a batch of commands across the cluster, for deduplication. Assigned when the batch is
 * proposed.
 *
 * @param memberId the member that proposed the batch
 * @param incarnation identifies one run of that member's process; increases with each restart
 * @param sequence the batch's sequence number within the incarnation; negative for a batch that is
 *     never retried and needs no deduplication
 */
public record BatchId(long memberId, long incarnation, long sequence) {}
