package io.tidemark.server.request;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.DowngradeInfo;
import io.tidemark.api.tidemarkpb.MemberView;
import io.tidemark.mvcc.ReadView;
import io.tidemark.raftcore.RaftStatus;
import io.tidemark.raftcore.lease.KeepAliveResult;
import io.tidemark.raftcore.propose.ProposalResult;
import io.tidemark.raftcore.ratis.election.LeadershipTransferResult;
import io.tidemark.raftcore.readindex.ReadBarrierResult;
import io.tidemark.statemachine.alarm.ActiveAlarms;
import io.tidemark.statemachine.auth.AuthStore;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.kv.KvCounters;
import io.tidemark.statemachine.member.MemberChange;
import io.tidemark.watch.WatchableStore;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * The gRPC services' interface to this member's store and Raft log. Thread-safe; no method blocks.
 */
public interface Replica {
  /**
   * Proposes a command to Raft. The future never completes exceptionally, and the implementation
   * enforces the request timeout.
   */
  CompletableFuture<ProposalResult> propose(Command command);

  /**
   * Like {@link #propose(Command)}, but if the command is applied, the future completes on {@code
   * callbackExecutor}.
   */
  CompletableFuture<ProposalResult> propose(Command command, Executor callbackExecutor);

  /**
   * Has the leader validate a membership change. The future yields the reason for a rejection, or
   * empty. It never completes exceptionally.
   */
  CompletableFuture<Optional<EtcdError>> validateMemberChange(MemberChange change);

  /**
   * Waits for an applied membership change to take effect. The future yields false after the
   * request timeout and never completes exceptionally.
   */
  CompletableFuture<Boolean> awaitMemberChange(MemberChange change);

  /**
   * Starts a read barrier (ReadIndex). Once it has passed, {@link #view} reflects every write that
   * was acknowledged before this call.
   */
  CompletableFuture<ReadBarrierResult> readBarrier();

  /**
   * Returns a future that completes when the Raft log's fsync in progress has ended, possibly on
   * the log writer thread. It yields false after the request timeout.
   */
  CompletableFuture<Boolean> logFlushed();

  /**
   * Returns whether this member is a learner. Must be cheap, because it is called for every RPC.
   */
  boolean isLearner();

  /**
   * Renews a lease through the current leader. The future never completes exceptionally, and the
   * implementation enforces the request timeout.
   */
  CompletableFuture<KeepAliveResult> keepAlive(long leaseId);

  /** Returns this member's view of the lease clock, in milliseconds. */
  long leaseClock();

  /** Returns the counters of store operations since startup. Readers increment them too. */
  KvCounters kvCounters();

  /** Returns the latest applied revision. */
  long revision();

  /** Opens a view of the latest applied state. The caller must close it. */
  ReadView view();

  WatchableStore watchableStore();

  /** Returns this member's users and roles. */
  AuthStore authStore();

  RaftStatus status();

  /**
   * Queries the status of every member. A member that does not respond within a second is listed
   * without a status. The future never completes exceptionally.
   */
  CompletableFuture<List<MemberView>> clusterStatus();

  /** Returns the allocated size of the store in bytes, which is never 0. */
  long dbSize();

  /** Returns the active alarms. */
  ActiveAlarms alarms();

  /** Returns whether a downgrade is enabled, and its target version. */
  DowngradeInfo downgradeInfo();

  /** Returns this member's compact revision, or -1 if the store has never been compacted. */
  long compactRevision();

  /**
   * Returns a future that completes when the history compacted at {@code revision} has been removed
   * from this member's disk.
   */
  CompletableFuture<Void> physicalCompaction(long revision);

  /** Like {@link #physicalCompaction}, for the current compact revision. */
  CompletableFuture<Void> defragment();

  /**
   * Transfers leadership to the target if this member is the leader. The future never completes
   * exceptionally.
   */
  CompletableFuture<LeadershipTransferResult> transferLeadership(long targetId);
}
