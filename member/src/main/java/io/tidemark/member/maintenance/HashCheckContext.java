package io.tidemark.member.maintenance;

import io.tidemark.api.peerpb.PeerHashKvRequest;
import io.tidemark.api.peerpb.PeerHashKvResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** What the corruption check needs from the local member. No method blocks. */
interface HashCheckContext {
  long localMemberId();

  /** Returns the IDs of the members to compare, including this one. */
  List<Long> memberIds();

  boolean isLeader();

  /** Returns a hash request for this member's current revision and compact revision. */
  PeerHashKvRequest currentRequest();

  /** Requests the KV hash of a member, which may be the local one. */
  CompletableFuture<PeerHashKvResponse> fetchHash(long member, PeerHashKvRequest request);

  /** Raises the CORRUPT alarm for a member, or for the whole cluster if {@code member} is 0. */
  void raiseCorruptAlarm(long member);

  /** Runs a task on {@link #executor} after a short delay. */
  void retryLater(Runnable task);

  /** Returns the single thread on which the check runs. */
  Executor executor();
}
