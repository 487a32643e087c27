package io.tidemark.server.rpc;

import java.util.Locale;

/** The stages of a unary call, as reported in the slow request log and in traces. */
public enum CallStage {
  /** Authorization, limit checks, request validation, and any work not covered by another stage. */
  HANDLING,
  /**
   * From proposing a write to Raft until this member has applied it. That time is then split into
   * {@link #QUEUE}, {@link #COMMIT} and {@link #APPLY}.
   */
  LOG,
  /** Waiting in the proposer's queue to be batched into a Raft entry. */
  QUEUE,
  /** Waiting for the entry to be appended, persisted by a majority, and known to be committed. */
  COMMIT,
  /** Applying the entry on this member. */
  APPLY,
  /** Obtaining the read index (ReadIndex) and waiting for this member to apply it. */
  BARRIER,
  /** Waiting for a read thread. */
  THREAD,
  /** Reading from the store. */
  READ,
  /** Everything after the read or apply, mainly sending the response. */
  REPLY;

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
