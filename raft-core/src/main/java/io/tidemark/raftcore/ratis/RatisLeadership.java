package io.tidemark.raftcore.ratis;

import io.tidemark.raftcore.Leadership;
import io.tidemark.raftcore.LeadershipTransferResult;
import io.tidemark.raftcore.PeerIds;
import io.tidemark.raftcore.election.Election;
import io.tidemark.raftcore.ratis.election.ElectionDriver;
import io.tidemark.raftcore.ratis.election.ElectionLogger;
import io.tidemark.raftcore.ratis.election.LeadershipTransferManager;
import io.tidemark.raftcore.ratis.replication.DivisionLeadership;
import io.tidemark.raftcore.ratis.replication.LeaderCommitTracker;
import io.tidemark.raftcore.ratis.workaround.HardStateWriter;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.LongUnaryOperator;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.jspecify.annotations.Nullable;

/** Implements {@link Leadership} with what Ratis and the elections know. */
final class RatisLeadership implements Leadership {
  private record LeaderContact(String leader, long term) {}

  private final DivisionLeadership local;
  private final ElectionDriver elections;
  private final ElectionLogger electionLog;
  private final LeadershipTransferManager transfers;
  private final BooleanSupplier isReadReplica;
  private final Duration electionTimeout;
  private final LeaderCommitTracker leaderCommit;
  private final AtomicReference<@Nullable LeaderContact> newestContact = new AtomicReference<>();
  private volatile @Nullable HardStateWriter hardState;

  RatisLeadership(
      DivisionLeadership local,
      ElectionDriver elections,
      ElectionLogger electionLog,
      LeadershipTransferManager transfers,
      BooleanSupplier isReadReplica,
      Duration electionTimeout) {
    this.local = local;
    this.elections = elections;
    this.electionLog = electionLog;
    this.transfers = transfers;
    this.isReadReplica = isReadReplica;
    this.electionTimeout = electionTimeout;
    this.leaderCommit = new LeaderCommitTracker(local.division(), local, elections::silenceNanos);
  }

  /** Sets the writer of the term, which exists only once the log is open. */
  void attach(HardStateWriter writer) {
    hardState = writer;
  }

  void onLeaderContact(String leader, long term) {
    newestContact.updateAndGet(
        known -> known == null || known.term() < term ? new LeaderContact(leader, term) : known);
  }

  @Override
  public long term() {
    return local.term();
  }

  @Override
  public @Nullable String leader() {
    DivisionInfo info = local.division().getInfo();
    // A voter notices the loss of its leader, but a learner keeps its leader, as in etcd.
    if (!info.isAlive()
        || (isReadReplica.getAsBoolean()
            && elections.silenceNanos() > 2 * electionTimeout.toNanos())) {
      return null;
    }
    RaftPeerId leader = info.getLeaderId();
    return leader == null ? null : leader.toString();
  }

  @Override
  public @Nullable String newestLeader() {
    LeaderContact contact = newestContact.get();
    HardStateWriter writer = hardState;
    return contact != null && (contact.term() > term() || (writer != null && writer.isWriting()))
        ? contact.leader()
        : leader();
  }

  @Override
  public boolean hadLeaderRecently() {
    return leader() != null
        || (leaderCommit.observedWithin(electionTimeout) && !transfers.lostQuorumInCurrentTerm());
  }

  @Override
  public boolean isLeader() {
    return local.isLeader();
  }

  @Override
  public long readyLeaderTerm() {
    return local.readyLeaderTerm();
  }

  @Override
  public boolean isCandidate() {
    Election.Role role = elections.role();
    return elections.isRunning()
        && (role == Election.Role.PRE_CANDIDATE || role == Election.Role.CANDIDATE);
  }

  @Override
  public long leaderChanges() {
    return electionLog.leaderChanges();
  }

  @Override
  public LeaderCommit observeLeaderCommit() {
    return leaderCommit.observe();
  }

  @Override
  public CompletableFuture<LeadershipTransferResult> transferTo(long memberId, Duration timeout) {
    return transfers.transferLeadership(PeerIds.of(memberId), timeout);
  }

  @Override
  public void transferBeforeShutdown(Duration timeout, LongUnaryOperator servingMillis) {
    transfers.transferBeforeShutdown(
        timeout, peer -> servingMillis.applyAsLong(PeerIds.memberId(peer)));
  }
}
