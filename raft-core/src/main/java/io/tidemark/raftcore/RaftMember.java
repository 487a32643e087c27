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
import io.tidemark.raftcore.metrics.PeerMetrics;
import io.tidemark.raftcore.metrics.TidemarkMetricRegistries;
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
 * One member of a Raft cluster, without the client API layer. Accepts proposals and provides read
 * barriers, read views and watches. Comparable to etcd's {@code EtcdServer}.
 *
 * <p>Thread-safe. Several members may run in one JVM. Only {@link #start}, {@link #awaitReady} and
 * {@link #stop} block. A disk error or corruption is reported once to the {@link
 * FatalErrorHandler}; the member then rejects all requests until it is stopped.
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
   * Opens the store and the Raft log and joins the cluster. Returns without waiting for a leader.
   *
   * @param environment the lease clock and the peer address mapping
   * @param errorHandler notified once if the member fails
   * @param metrics the registry for the metrics of this member and its Ratis server
   * @throws UncheckedIOException if the data directory or the peer port cannot be used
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

  /**
   * Describes an I/O error. The message of a {@link FileSystemException} is often only a path, so
   * the class name is included.
   */
  private static String describe(IOException e) {
    String message = e.getMessage();
    return e instanceof FileSystemException || message == null ? e.toString() : message;
  }

  /**
   * Proposes a command. Followers forward it to the leader.
   *
   * @return a future that completes within the request timeout, never exceptionally, on a member
   *     thread that must not be blocked
   */
  public CompletableFuture<ProposalResult> propose(Command command) {
    return core.proposer.propose(command.encode());
  }

  /**
   * Like {@link #propose(Command)}, but if the command is applied, the future completes on {@code
   * callbackExecutor}.
   */
  public CompletableFuture<ProposalResult> propose(Command command, Executor callbackExecutor) {
    return core.proposer.propose(command.encode(), callbackExecutor);
  }

  /**
   * Has the leader validate a membership change before it is proposed.
   *
   * @return a future with the rejection, if any; completes within a few seconds, never
   *     exceptionally, on a member thread that must not be blocked
   */
  public CompletableFuture<Optional<EtcdError>> validateMemberChange(MemberChange change) {
    return core.membership.validateViaLeader(change);
  }

  /**
   * Waits until the Raft configuration reflects a membership change that this member has applied.
   *
   * @return a future that completes with false after the request timeout, on a member thread that
   *     must not be blocked
   */
  public CompletableFuture<Boolean> awaitMemberChange(MemberChange change) {
    return core.membership.awaitCommitted(change);
  }

  /** Returns whether this member is a learner (a non-voting member). */
  public boolean isLearner() {
    return core.membership.isLearner();
  }

  /**
   * Requests a read barrier for a linearizable read (ReadIndex). Once the barrier has passed,
   * {@link #view()} reflects every entry that was committed before this call.
   *
   * @return a future that completes, never exceptionally, on a member thread that must not be
   *     blocked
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
   * Renews a lease. Followers forward the renewal to the leader. The future completes like that of
   * {@link #propose(Command)}.
   */
  public CompletableFuture<KeepAliveResult> keepAlive(long leaseId) {
    return core.keepAliveBatcher.keepAlive(leaseId);
  }

  /** Returns this member's estimate of the cluster's {@link LeaseClock}, in milliseconds. */
  public long leaseClock() {
    return core.leaseClock.now();
  }

  /** Returns statistics on the proposals that this member has accepted and not yet completed. */
  public ProposerStats proposerStats() {
    return core.proposer.stats();
  }

  public PeerMetrics peerMetrics() {
    return core.peerMetrics;
  }

  /** Returns the number of leader changes that this member has seen since it started. */
  public long leaderChanges() {
    return core.electionLogger.leaderChanges();
  }

  /** Returns whether this member is a candidate or pre-candidate. */
  public boolean isCampaigning() {
    return core.node.isCandidate();
  }

  /**
   * Returns the match index of each follower by hexadecimal member ID, or an empty map if this
   * member is not the leader.
   */
  public Map<String, Long> matchIndexes() {
    return core.node.matchIndexes();
  }

  /** Returns the last applied member list, which is empty before the first entry. */
  public List<Member> members() {
    return core.membership.members();
  }

  /** Returns the counts of KV operations since this member started. */
  public KvCounters kvCounters() {
    return core.replica.counters();
  }

  /** Returns the number of open read views. */
  public long openViews() {
    return core.replica.store().openViews();
  }

  public ReadIndexBatcher readIndexBatcher() {
    return core.readIndexBatcher;
  }

  /**
   * Returns a consistent view of the current state of the local store. The caller must close it.
   */
  public ReadView view() {
    return core.replica.view();
  }

  public AuthStore authStore() {
    return core.replica.authStore();
  }

  public WatchableStore watchableStore() {
    return core.watchableStore;
  }

  /** Returns the current revision of the local store. */
  public long revision() {
    return core.replica.revision();
  }

  /** Returns the revision at which the local store was last compacted. */
  public long compactRevision() {
    return core.replica.compactRevision();
  }

  /** Returns the allocated size of the store in bytes; never 0. */
  public long dbSize() {
    return core.replica.logicalBytes();
  }

  /** Returns how many bytes of {@link #dbSize} are in use. */
  public long dbSizeInUse() {
    return core.replica.logicalBytesInUse();
  }

  /**
   * Returns a future that completes once the history compacted at {@code revision} has been
   * physically removed from the local store.
   */
  public CompletableFuture<Void> physicalCompaction(long revision) {
    return core.replica.store().physicalCompaction(revision);
  }

  /**
   * Returns a future that completes once all compacted history has been physically removed from the
   * local store, and fails if that removal fails. Blocks neither the caller nor reads and writes.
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
   * Compares this member's KV hash with those of the peers that can currently be compared. Takes as
   * long as hashing the whole store.
   *
   * @return a future with the IDs of the members whose hash differs, completed on a member thread
   */
  public CompletableFuture<List<Long>> findHashMismatches() {
    return core.backgroundTasks.findHashMismatches();
  }

  /** Returns the active alarms as of the last applied entry. */
  public ActiveAlarms alarms() {
    return core.replica.alarms();
  }

  /** Returns the cluster's downgrade status as of the last applied entry. */
  public DowngradeInfo downgradeInfo() {
    return core.replica.downgradeInfo();
  }

  /** Returns the bound peer port, or -1 for a Unix domain socket. */
  public int peerPort() {
    return core.node.peerPort();
  }

  /** Returns whether this member currently has a known leader. */
  public boolean hasLeader() {
    return core.node.leader() != null;
  }

  /**
   * Returns whether this member has a known leader or a leadership transfer is in progress.
   *
   * <p>The time since the last leader contact distinguishes a transfer from a leader failure: after
   * a failure, no member campaigns until an election timeout has passed. Does not block.
   */
  public boolean hasLeaderOrTransferInProgress() {
    return hasLeader()
        || (core.node.leaderCommitTracker().observedWithin(core.config.electionTimeout())
            && !core.node.leadershipTransfers().lostQuorumInCurrentTerm());
  }

  /** Returns this member's current Raft term. */
  public long term() {
    return core.node.term();
  }

  /** Returns this member's local Raft and store status. */
  public RaftStatus status() {
    return core.statusReporter.status();
  }

  /**
   * Collects the status of every member, in member table order. A member that does not respond
   * within one second is listed without statistics.
   *
   * @return a future that completes, never exceptionally, on a member thread that must not be
   *     blocked
   */
  public CompletableFuture<List<MemberView>> clusterStatus() {
    return core.statusReporter.clusterStatus();
  }

  /**
   * Transfers leadership to another voting member, provided that this member is the leader.
   *
   * @return a future that completes within the request timeout, never exceptionally, on a member
   *     thread that must not be blocked
   */
  public CompletableFuture<LeadershipTransferResult> transferLeadership(long targetId) {
    return transferLeadership(targetId, core.config.requestTimeout());
  }

  /** Like {@link #transferLeadership(long)}, with an explicit timeout. */
  CompletableFuture<LeadershipTransferResult> transferLeadership(long targetId, Duration timeout) {
    return core.node.leadershipTransfers().transferLeadership(RatisNode.peerId(targetId), timeout);
  }

  /**
   * Blocks until this member has published its name and client URLs to the cluster and has applied
   * that entry.
   *
   * @return false if the timeout elapsed first
   */
  public boolean awaitReady(Duration timeout) throws InterruptedException {
    return published.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Stops the member: rejects new proposals, transfers leadership if it is the leader and has
   * peers, and closes all components.
   *
   * @param timeout limits the leadership transfer only, not the time needed to close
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
   * Simulates a crash without exiting the process. Leadership is not transferred and the store is
   * not flushed, so the next start replays the log. Unlike in a real crash, log writes in progress
   * are completed.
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
   * Cancels the store's background work so that it does not delay the exit of a process in which
   * this member is still closing. The store accepts no writes afterwards.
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
