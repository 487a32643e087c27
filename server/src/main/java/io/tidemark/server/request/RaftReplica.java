package io.tidemark.server.request;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.DowngradeInfo;
import io.tidemark.api.tidemarkpb.MemberView;
import io.tidemark.mvcc.ReadView;
import io.tidemark.raftcore.RaftMember;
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

/** A {@link Replica} that delegates to a {@link RaftMember}. */
public record RaftReplica(RaftMember member) implements Replica {
  @Override
  public CompletableFuture<ProposalResult> propose(Command command) {
    return member.propose(command);
  }

  @Override
  public CompletableFuture<ProposalResult> propose(Command command, Executor callbackExecutor) {
    return member.propose(command, callbackExecutor);
  }

  @Override
  public CompletableFuture<Optional<EtcdError>> validateMemberChange(MemberChange change) {
    return member.validateMemberChange(change);
  }

  @Override
  public CompletableFuture<Boolean> awaitMemberChange(MemberChange change) {
    return member.awaitMemberChange(change);
  }

  @Override
  public boolean isLearner() {
    return member.isLearner();
  }

  @Override
  public CompletableFuture<ReadBarrierResult> readBarrier() {
    return member.readBarrier();
  }

  @Override
  public CompletableFuture<Boolean> logFlushed() {
    return member.logFlushed();
  }

  @Override
  public CompletableFuture<KeepAliveResult> keepAlive(long leaseId) {
    return member.keepAlive(leaseId);
  }

  @Override
  public long leaseClock() {
    return member.leaseClock();
  }

  @Override
  public KvCounters kvCounters() {
    return member.kvCounters();
  }

  @Override
  public long revision() {
    return member.revision();
  }

  @Override
  public ReadView view() {
    return member.view();
  }

  @Override
  public WatchableStore watchableStore() {
    return member.watchableStore();
  }

  @Override
  public AuthStore authStore() {
    return member.authStore();
  }

  @Override
  public RaftStatus status() {
    return member.status();
  }

  @Override
  public long dbSize() {
    return member.dbSize();
  }

  @Override
  public ActiveAlarms alarms() {
    return member.alarms();
  }

  @Override
  public DowngradeInfo downgradeInfo() {
    return member.downgradeInfo();
  }

  @Override
  public long compactRevision() {
    return member.compactRevision();
  }

  @Override
  public CompletableFuture<Void> physicalCompaction(long revision) {
    return member.physicalCompaction(revision);
  }

  @Override
  public CompletableFuture<Void> defragment() {
    return member.defragment();
  }

  @Override
  public CompletableFuture<List<MemberView>> clusterStatus() {
    return member.clusterStatus();
  }

  @Override
  public CompletableFuture<LeadershipTransferResult> transferLeadership(long targetId) {
    return member.transferLeadership(targetId);
  }
}
