package io.tidemark.member.propose;

import io.tidemark.statemachine.command.BatchId;
import java.time.Duration;

/**
 * The settings of a proposer.
 *
 * @param incarnationId identifies this member and this run of its process; the sequence number is
 *     ignored
 * @param batchBytes the size up to which commands share an entry; see {@link #isBatching}
 * @param inFlightBytes the maximum size of the entries in flight; a larger entry is sent alone
 * @param maxEntryBytes the size of the largest entry that a leader accepts
 */
public record ProposerConfig(
    BatchId incarnationId,
    long batchBytes,
    long inFlightBytes,
    long maxEntryBytes,
    Duration timeout) {

  /**
   * Returns false if each command has an entry of its own. Such an entry waits for no other, and is
   * not sent again once its caller has gone.
   */
  boolean isBatching() {
    return batchBytes > 0;
  }
}
