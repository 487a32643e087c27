package io.tidemark.raftcore.corruption;

import io.tidemark.raftcore.peer.PeerHashKvRequest;
import io.tidemark.raftcore.peer.PeerHashKvResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** What comparing members needs of the member that does it. Calls don't block. */
public interface HashCheckContext {
  /** This member's id. */
  long self();

  /** All members, this one included. */
  List<Long> members();

  /** Whether this member leads. */
  boolean leads();

  /** What to ask for now: this member's revision and compact revision. */
  PeerHashKvRequest now();

  /** Asks a member; this one, too. */
  CompletableFuture<PeerHashKvResponse> ask(long member, PeerHashKvRequest question);

  /** Raises the alarm of corruption for a member; 0 for all. */
  void alarm(long member);

  /** Runs a task some time later on {@link #thread}. */
  void later(Runnable task);

  /** The thread that owns what compares. */
  Executor thread();
}
