package io.tidemark.server.request;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.DowngradeInfo;
import io.tidemark.api.tidemarkpb.MemberView;
import io.tidemark.mvcc.ReadView;
import io.tidemark.raftcore.RaftStatus;
import io.tidemark.raftcore.lease.KeepAliveResult;
import io.tidemark.raftcore.lease.LeaseMetrics;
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

/** This member's copy of the data and its way into the log. Any thread; nothing here blocks. */
public interface Replica {
  /** Never completes exceptionally; keeps its own deadline. */
  CompletableFuture<ProposalResult> propose(Command command);

  /**
   * As above; if the command is applied, the future completes on the thread of {@code
   * callbackExecutor}.
   */
  CompletableFuture<ProposalResult> propose(Command command, Executor callbackExecutor);

  /** Why the leader forbids a change of the members now, or nothing. Never exceptional. */
  CompletableFuture<Optional<EtcdError>> validateMemberChange(MemberChange change);

  /**
   * Whether an applied change of the members came into force: false after the request timeout.
   * Never completes exceptionally.
   */
  CompletableFuture<Boolean> awaitMemberChange(MemberChange change);

  /** When it has passed, {@link #view} shows everything that was acknowledged before the call. */
  CompletableFuture<ReadBarrierResult> readBarrier();

  /**
   * Completes when the Raft log's fsync in progress has ended, possibly on the thread that writes
   * the log; with false after the request timeout.
   */
  CompletableFuture<Boolean> logFlushed();

  /** Whether this member has no vote. Cheap: asked with every call. */
  boolean isLearner();

  /** Renews a lease, whoever leads. Never completes exceptionally; keeps its own deadline. */
  CompletableFuture<KeepAliveResult> keepAlive(long leaseId);

  /** The lease clock in milliseconds, as far as this member knows it. */
  long leaseClock();

  /** What this member has applied of leases. */
  LeaseMetrics leaseMetrics();

  /** Store operations since the start; reads add to them. */
  KvCounters kvCounters();

  /** The newest applied revision. */
  long revision();

  /** A snapshot of the newest applied state; the caller closes it. */
  ReadView view();

  WatchableStore watchableStore();

  /** What this member knows of users and roles. */
  AuthStore authStore();

  RaftStatus status();

  /**
   * Every member with what it says of itself now, or without where it doesn't answer in a second.
   * Never completes exceptionally.
   */
  CompletableFuture<List<MemberView>> clusterStatus();

  /** Bytes that the store has allocated; never 0. */
  long dbSize();

  /** The alarms that are raised. */
  ActiveAlarms alarms();

  /** Whether the cluster is to go back to an older version, and to which. */
  DowngradeInfo downgradeInfo();

  /** Revision up to which this member's history was given up; -1 = none. */
  long compactRevision();

  /** Completes when nothing that a compaction made superfluous is left on this member's disk. */
  CompletableFuture<Void> physicalCompaction(long revision);

  /** As {@link #physicalCompaction}, up to the current compact revision. */
  CompletableFuture<Void> defragment();

  /** Gives leadership away, if this member has it. Never completes exceptionally. */
  CompletableFuture<LeadershipTransferResult> transferLeadership(long targetId);
}
