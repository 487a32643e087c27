package io.tidemark.member.read;

import io.tidemark.api.errors.EtcdError;

/** The outcome of waiting until the local store can serve a linearizable read. */
public sealed interface ReadBarrierResult {

  /** The local store now reflects every entry that was committed when the barrier was requested. */
  record Passed(long index) implements ReadBarrierResult {}

  /** No read index was obtained and applied before the timeout, or the member has stopped. */
  record Failed(EtcdError error) implements ReadBarrierResult {}
}
