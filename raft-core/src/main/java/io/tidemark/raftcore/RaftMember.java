package io.tidemark.raftcore;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.DowngradeInfo;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.tidemarkpb.MemberView;
import io.tidemark.mvcc.ReadView;
import io.tidemark.raftcore.concurrent.Futures;
import io.tidemark.raftcore.config.MemberEnvironment;
import io.tidemark.raftcore.config.RaftMemberConfig;
import io.tidemark.raftcore.failpoint.Failpoint;
import io.tidemark.raftcore.lease.KeepAliveResult;
import io.tidemark.raftcore.lease.LeaseClock;
import io.tidemark.raftcore.lease.LeaseMetrics;
import io.tidemark.raftcore.metrics.OperationHistograms;
import io.tidemark.raftcore.metrics.PeerMetrics;
import io.tidemark.raftcore.metrics.TidemarkMetricRegistries;
import io.tidemark.raftcore.metrics.WriteMetrics;
import io.tidemark.raftcore.propose.ProposalResult;
import io.tidemark.raftcore.propose.ProposerStats;
import io.tidemark.raftcore.ratis.RatisNode;
import io.tidemark.raftcore.ratis.election.LeadershipTransferResult;
import io.tidemark.raftcore.readindex.ReadBarrierResult;
import io.tidemark.raftcore.readindex.ReadIndexBatcher;
import io.tidemark.statemachine.alarm.ActiveAlarms;
import io.tidemark.statemachine.auth.AuthStore;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.kv.KvCounters;
import io.tidemark.statemachine.member.MemberChange;
import io.tidemark.watch.WatchableStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One member of a replicated cluster, without the client edge: takes commands, gives barriers,
 * views and watches.
 *
 * <p>Several members may live in one JVM. Thread-safe. Only {@link #start}, {@link #awaitReady} and
 * {@link #stop} block. A disk error or corruption is told to the fault handler once; the member
 * then refuses everything and waits to be stopped.
 */
public final class RaftMember implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RaftMember.class);

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

  private final MemberCore core;
  private final CountDownLatch published = new CountDownLatch(1);
  private final AtomicBoolean stopped = new AtomicBoolean();

  private RaftMember(MemberCore core) {
    this.core = core;
  }

  /**
   * Opens the store and the log and joins the cluster. Returns without waiting for a leader.
   *
   * @param environment clock and routes
   * @param errorHandler told once if the member can't go on
   * @param metrics where the metrics of this member and of its Ratis go
   * @throws UncheckedIOException if the directory or the peer port can't be used
   */
  public static RaftMember start(
      RaftMemberConfig config,
      MemberEnvironment environment,
      FatalErrorHandler errorHandler,
      MetricRegistry metrics) {
    String peerId = RatisNode.peerId(config.memberId());
    TidemarkMetricRegistries.register(peerId, metrics);
    MemberCore core = null;
    try {
      core = MemberCore.open(config, environment, errorHandler, metrics);
      core.start();
    } catch (IOException | RuntimeException e) {
      if (core != null) {
        core.close();
      }
      TidemarkMetricRegistries.unregister(peerId);
      throw e instanceof IOException io
          ? new UncheckedIOException(describe(io), io)
          : (RuntimeException) e;
    }
    RaftMember member = new RaftMember(core);
    member.publish();
    return member;
  }

  /** Messages of the file system's exceptions are bare paths: their class says what is wrong. */
  private static String describe(IOException e) {
    String message = e.getMessage();
    return e instanceof FileSystemException || message == null ? e.toString() : message;
  }

  /**
   * Proposes a command, from any member. The future never completes exceptionally; it completes on
   * a thread of the member that must not be blocked, at the latest after the request timeout.
   */
  public CompletableFuture<ProposalResult> propose(Command command) {
    return core.proposer.propose(command.encode());
  }

  /**
   * As above; if the command is applied, the future completes on the thread of {@code
   * callbackExecutor}.
   */
  public CompletableFuture<ProposalResult> propose(Command command, Executor callbackExecutor) {
    return core.proposer.propose(command.encode(), callbackExecutor);
  }

  /**
   * Asks the leader whether a change of the members may be proposed now. The future never completes
   * exceptionally; threads as above, a few seconds at most.
   */
  public CompletableFuture<Optional<EtcdError>> validateMemberChange(MemberChange change) {
    return core.membership.validateViaLeader(change);
  }

  /**
   * Waits until the group's configuration has followed a change of the members that this member has
   * applied; false after the request timeout. Threads as above.
   */
  public CompletableFuture<Boolean> awaitMemberChange(MemberChange change) {
    return core.membership.awaitCommitted(change);
  }

  /** Whether this member has no vote. */
  public boolean isLearner() {
    return core.membership.isLearner();
  }

  /**
   * Asks for a read barrier: once passed, {@link #view()} shows everything that was committed
   * anywhere when this was called. The future never completes exceptionally; threads as above.
   */
  public CompletableFuture<ReadBarrierResult> readBarrier() {
    return core.readIndexBatcher.readBarrier();
  }

  /**
   * Waits for the fsync of the Raft log that is in progress, if any. Does not block.
   *
   * @return false after the request timeout; never completes exceptionally
   */
  public CompletableFuture<Boolean> logFlushed() {
    return core.node
        .logFlushed()
        .thenApply(flushed -> true)
        .completeOnTimeout(false, core.config.requestTimeout().toMillis(), TimeUnit.MILLISECONDS);
  }

  /**
   * Renews a lease, through any member. The future never completes exceptionally; threads and
   * longest wait as for {@link #propose}.
   */
  public CompletableFuture<KeepAliveResult> keepAlive(long leaseId) {
    return core.keepAliveBatcher.keepAlive(leaseId);
  }

  /** The lease clock in milliseconds, as far as this member knows it; see {@link LeaseClock}. */
  public long leaseClock() {
    return core.leaseClock.now();
  }

  /** What this member has applied of leases. */
  public LeaseMetrics leaseMetrics() {
    return core.leaseMetrics;
  }

  /** What the stages of its writes cost. */
  public WriteMetrics writeMetrics() {
    return core.writeMetrics;
  }

  /** The commands that this member has taken and that aren't over. */
  public ProposerStats proposerStats() {
    return core.proposer.stats();
  }

  /** What went to the other members and came from them. */
  public PeerMetrics peerMetrics() {
    return core.peerMetrics;
  }

  /** Leaders that this member has come to know since its start, one after the other. */
  public long leaderChanges() {
    return core.electionLogger.leaderChanges();
  }

  /** Whether this member is a candidate or pre-candidate. */
  public boolean isCampaigning() {
    return core.node.isCandidate();
  }

  /**
   * The leader's match index for each follower, by hexadecimal member id; empty on other members.
   */
  public Map<String, Long> matchIndexes() {
    return core.node.matchIndexes();
  }

  /** The member table as last applied; empty before the first entry. */
  public List<Member> members() {
    return core.membership.members();
  }

  /** Store operations since the start. */
  public KvCounters kvCounters() {
    return core.replica.counters();
  }

  /** How long commands took to apply, by etcd's operation names. */
  public OperationHistograms applyDurations() {
    return core.replica.applyDurations();
  }

  /** The number of views of the store that are open now. */
  public long openViews() {
    return core.replica.store().openViews();
  }

  /** The barriers of this member's reads. */
  public ReadIndexBatcher readIndexBatcher() {
    return core.readIndexBatcher;
  }

  /** A consistent view of this member's store as it is now. The caller closes it. */
  public ReadView view() {
    return core.replica.view();
  }

  /** What this member knows of users and roles. */
  public AuthStore authStore() {
    return core.replica.authStore();
  }

  /** This member's watchers. */
  public WatchableStore watchableStore() {
    return core.watchableStore;
  }

  /** Revision of this member's store. */
  public long revision() {
    return core.replica.revision();
  }

  /** Revision up to which this member's history was given up. */
  public long compactRevision() {
    return core.replica.compactRevision();
  }

  /** Bytes that the store has allocated; never 0. */
  public long dbSize() {
    return core.replica.logicalBytes();
  }

  /** Bytes of them in use. */
  public long dbSizeInUse() {
    return core.replica.logicalBytesInUse();
  }

  /** Completes once what compaction up to {@code revision} made superfluous is gone here. */
  public CompletableFuture<Void> physicalCompaction(long revision) {
    return core.replica.store().physicalCompaction(revision);
  }

  /**
   * Completes once the physical compaction of all compacted history has finished here, and fails if
   * that does. Blocks neither the caller nor reads and writes.
   */
  public CompletableFuture<Void> defragment() {
    return CompletableFuture.runAsync(
            () -> {
              Failpoint.BEFORE_DEFRAG.hit();
              Failpoint.DEFRAG_FAIL.hitOrFail();
            },
            core.executors.background)
        .thenCompose(unused -> physicalCompaction(core.replica.compactRevision()));
  }

  /**
   * Compares this member's data with that of the others, as far as they can be compared now, which
   * takes as long as hashing all of it. Completes on a thread of the member.
   *
   * @return ids of members that hold something else
   */
  public CompletableFuture<List<Long>> findHashMismatches() {
    return core.backgroundTasks.findHashMismatches();
  }

  /** The alarms that are raised, as this member knows them. */
  public ActiveAlarms alarms() {
    return core.replica.alarms();
  }

  /** Whether the cluster is to go back to an older version, as this member knows it. */
  public DowngradeInfo downgradeInfo() {
    return core.replica.downgradeInfo();
  }

  /** The bound peer port; -1 for a Unix socket. */
  public int peerPort() {
    return core.node.peerPort();
  }

  /** Whether this member knows a leader. */
  public boolean hasLeader() {
    return core.node.leader() != null;
  }

  /**
   * Whether this member knows a leader, or is between two leaders of a leadership transfer.
   *
   * <p>A transfer is told from a failure by the age of the last contact with a leader: after a
   * failure no member campaigns before an election timeout has passed. Any thread; does not block.
   */
  public boolean hasLeaderOrTransferInProgress() {
    return hasLeader()
        || (core.node.leaderCommitTracker().observedWithin(core.config.electionTimeout())
            && !core.node.leadershipTransfers().lostQuorumInCurrentTerm());
  }

  /** The Raft term that this member knows. */
  public long term() {
    return core.node.term();
  }

  /** This member's own view of itself and of the leader. */
  public RaftStatus status() {
    return core.statusReporter.status();
  }

  /**
   * Every member of the table in its order with what it says of itself now, or without where it
   * doesn't answer in a second. The future never completes exceptionally; threads as above.
   */
  public CompletableFuture<List<MemberView>> clusterStatus() {
    return core.statusReporter.clusterStatus();
  }

  /**
   * Makes another voter lead, if this member leads now. The future never completes exceptionally;
   * it completes on a thread of the member that must not be blocked, after the request timeout at
   * the latest.
   */
  public CompletableFuture<LeadershipTransferResult> transferLeadership(long targetId) {
    return transferLeadership(targetId, core.config.requestTimeout());
  }

  /** As above, but the other one has only so long to take over. */
  CompletableFuture<LeadershipTransferResult> transferLeadership(long targetId, Duration timeout) {
    return core.node.leadershipTransfers().transferLeadership(RatisNode.peerId(targetId), timeout);
  }

  /**
   * Waits until this member is part of the cluster: its name and client URLs are in its own copy of
   * the member table.
   *
   * @return false if it wasn't in time
   */
  public boolean awaitReady(Duration timeout) throws InterruptedException {
    return published.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Stops the member: refuses new commands, hands leadership over if it leads others, closes.
   *
   * @param timeout bounds the hand-over; closing comes on top
   */
  public void stop(Duration timeout) {
    if (!stopped.compareAndSet(false, true)) {
      return;
    }
    core.node.expectClose();
    core.proposer.close();
    core.node
        .leadershipTransfers()
        .transferBeforeShutdown(
            timeout.compareTo(STOP_TIMEOUT) < 0 ? timeout : STOP_TIMEOUT.dividedBy(2));
    core.close();
    TidemarkMetricRegistries.unregister(core.node.id());
  }

  @Override
  public void close() {
    stop(STOP_TIMEOUT);
  }

  /**
   * Ends the member as abruptly as can be without ending the process: leadership isn't handed over
   * and the store isn't flushed, so that the next start replays the log. Unlike after a kill, what
   * was being written to the log is finished.
   */
  public void abort() {
    if (!stopped.compareAndSet(false, true)) {
      return;
    }
    core.node.expectClose();
    core.closeWithoutFlush();
    TidemarkMetricRegistries.unregister(core.node.id());
  }

  /**
   * For a process that ends while this member is still being closed: nothing in the background of
   * its store keeps it any more. The store takes no writes after that.
   */
  public void cancelBackgroundWork() {
    core.replica.store().cancelBackgroundWork();
  }

  private void publish() {
    Member member =
        Member.newBuilder()
            .setID(core.config.memberId())
            .setName(core.config.name())
            .addAllClientURLs(core.config.clientUrls())
            .build();
    ByteString command = new Command.PublishMember(member).encode();
    Futures.logFailure(core.proposer.propose(command).thenAccept(this::onPublished));
  }

  private void onPublished(ProposalResult result) {
    if (result instanceof ProposalResult.Applied) {
      LOG.atInfo()
          .addKeyValue("local-member-id", core.node.id())
          .addKeyValue("name", core.config.name())
          .addKeyValue("client-urls", core.config.clientUrls())
          .addKeyValue("cluster-id", Long.toHexString(core.config.clusterId()))
          .log("published local member to cluster through raft");
      core.applyLatency.enableLogging();
      published.countDown();
      core.startDeferredWork();
    } else {
      core.executors.retryLater(this::publish);
    }
  }
}
