package io.tidemark.member.read;

import java.util.concurrent.CompletableFuture;

/** Makes reads of the local store linearizable (ReadIndex). Thread-safe; does not block. */
public interface LinearizableReads {
  /**
   * Requests a read barrier. Once it has passed, the local store reflects every entry that was
   * committed before this call.
   *
   * @return a future that completes, never exceptionally, on a member thread that must not be
   *     blocked
   */
  CompletableFuture<ReadBarrierResult> readBarrier();

  /** Starts one barrier for several reads, which all count against the limit on waiting reads. */
  default CompletableFuture<ReadBarrierResult> readBarrier(int reads) {
    return readBarrier();
  }
}
