package io.tidemark.raftcore.corruption;

import io.tidemark.raftcore.peer.PeerHashKvRequest;
import io.tidemark.raftcore.peer.PeerHashKvResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** What comparing members needs of the member that does it. Calls don't block. */
public interface HashCheckContext {
  /** This member's id. */
  long localMemberId();

  /** All members, this one included. */
  List<Long> memberIds();

  /** Whether this member leads. */
  boolean isLeader();

  /** What to ask for now: this member's revision and compact revision. */
  PeerHashKvRequest currentRequest();

  /** Asks a member; this one, too. */
  CompletableFuture<PeerHashKvResponse> fetchHash(long member, PeerHashKvRequest request);

  /** Raises the alarm of corruption for a member; 0 for all. */
  void raiseCorruptAlarm(long member);

  /** Runs a task some time later on {@link #executor}. */
  void retryLater(Runnable task);

  /** The thread that owns what compares. */
  Executor executor();
}
