package io.tidemark.raftcore.ratis.election;

import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.raftcore.LeadershipTransferResult;
import io.tidemark.raftcore.ratis.replication.DivisionLeadership;
import io.tidemark.raftcore.ratis.replication.InlineLogAppender;
import io.tidemark.raftcore.ratis.replication.LogAppenderRegistry;
import io.tidemark.raftcore.ratis.rpc.LocalRequestFactory;
import io.tidemark.raftcore.ratis.workaround.PendingTransferFix;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.ToLongFunction;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers leadership on request (MoveLeader), before shutdown, and when the leader's disk stalls.
 * Also makes a leader step down when it has lost its quorum (CheckQuorum).
 *
 * <p>Thread-safe, except for {@link #checkQuorum} and {@link #checkLogStall}. Only {@link
 * #transferBeforeShutdown} blocks. Each method acts before it logs, because the logging backend of
 * an embedded member may write to the disk that has stalled.
 *
 * <p>Compare etcd-raft's {@code MsgCheckQuorum}, {@code MsgTransferLeader} and {@code
 * MsgTimeoutNow}.
 */
public final class LeadershipTransferManager {
  private static final Logger LOG = LoggerFactory.getLogger(LeadershipTransferManager.class);
  private static final Duration STEP_DOWN_TIMEOUT = Duration.ofSeconds(3);

  /** As many entries as a follower that keeps up may have in flight. */
  private static final int MAX_TRANSFEREE_LAG_ENTRIES = 8;

  private static final Executor POLL_EXECUTOR =
      CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS);

  private final RaftServer server;
  private final RaftServer.Division division;
  private final LocalRequestFactory requests;
  private final DivisionLeadership leadership;
  private final LogAppenderRegistry appenders;
  private final Duration electionTimeout;
  private final CheckQuorumTimer quorumTimer;
  private final LogStallDetector stallDetector;

  /**
   * Set while a transfer is in progress. Ratis would reject a second transfer, and the cleanup
   * after that failure would clear the first.
   */
  private final AtomicBoolean transferring = new AtomicBoolean();

  /** The last term in which this member stepped down for lack of a quorum. Written by the timer. */
  private volatile long quorumLostTerm = -1;

  public LeadershipTransferManager(
      RaftServer server,
      RaftServer.Division division,
      LocalRequestFactory requests,
      DivisionLeadership leadership,
      LogAppenderRegistry appenders,
      Duration heartbeatInterval,
      Duration electionTimeout) {
    this.server = server;
    this.division = division;
    this.requests = requests;
    this.leadership = leadership;
    this.appenders = appenders;
    this.electionTimeout = electionTimeout;
    this.quorumTimer = new CheckQuorumTimer(heartbeatInterval, electionTimeout);
    this.stallDetector = new LogStallDetector(electionTimeout);
  }

  /**
   * Steps down if a quorum has not responded within the timeout, which is extended for followers
   * with entries in flight. Called on the timer thread once per heartbeat interval. Does not block.
   */
  public void checkQuorum() {
    long now = System.nanoTime();
    if (!leadership.isLeader() || !quorumTimer.shouldCheck(now, leadership.term())) {
      return;
    }
    Duration timeout = quorumTimer.timeout();
    appenders.recordUnresponsiveFollowers(timeout);
    if (leadership.hasQuorum(peer -> respondedWithin(peer, timeout))) {
      return;
    }
    quorumTimer.onQuorumLost(now);
    quorumLostTerm = leadership.term();
    stepDown(quorumLostTerm);
    LOG.atWarn()
        .addKeyValue("timeout", GoDuration.formatMillis(timeout.toNanos()))
        .log("{} stepped down to follower since quorum is not active", leadership.peerId());
  }

  /**
   * Returns whether this member was the leader of the current term until {@link #checkQuorum} made
   * it step down.
   */
  public boolean lostQuorumInCurrentTerm() {
    return quorumLostTerm == leadership.term();
  }

  /**
   * Transfers leadership if this member's disk has blocked commits for an election timeout. Called
   * on the timer thread once per heartbeat interval. Does not block.
   */
  public void checkLogStall() {
    boolean isLeader = leadership.isLeader();
    long flushIndex = isLeader ? division.getRaftLog().getFlushIndex() : 0;
    boolean behind = isLeader && leadership.isQuorum(peer -> matchIndex(peer) > flushIndex);
    if (stallDetector.checkStalled(System.nanoTime(), flushIndex, behind)) {
      mostAdvancedVoter().ifPresent(this::transferOrStepDown);
      LOG.atWarn()
          .addKeyValue("local-member-id", leadership.peerId())
          .addKeyValue("flush-index", flushIndex)
          .addKeyValue("timeout", GoDuration.formatMillis(electionTimeout.toNanos()))
          .log("writing the Raft log has stalled; transferring leadership; check the disk");
    }
  }

  /** Steps down if the transfer fails, as it does before the leader's first entry is applied. */
  private void transferOrStepDown(String transferee) {
    long term = leadership.term();
    // The result of a transfer arrives only after its log lines are written.
    CompletableFuture.delayedExecutor(electionTimeout.toNanos(), TimeUnit.NANOSECONDS)
        .execute(() -> stepDown(term));
    Futures.logFailure(
        transferLeadership(transferee, electionTimeout).thenRun(() -> stepDown(term)));
  }

  private void stepDown(long term) {
    if (leadership.isLeader() && leadership.term() == term) {
      var unused = submitTransfer(null, STEP_DOWN_TIMEOUT);
    }
  }

  private Optional<String> mostAdvancedVoter() {
    return leadership.otherVoters().stream()
        .filter(peer -> appenders.get(peer) != null)
        .max(Comparator.comparingLong(this::matchIndex));
  }

  private long matchIndex(String peer) {
    InlineLogAppender appender = appenders.get(peer);
    return appender == null ? RaftLog.INVALID_LOG_INDEX : appender.matchIndex();
  }

  private boolean isReachable(String peer) {
    InlineLogAppender appender = appenders.get(peer);
    return appender != null && appender.isConnected() && respondedWithin(peer, electionTimeout);
  }

  private boolean respondedWithin(String peer, Duration timeout) {
    InlineLogAppender appender = appenders.get(peer);
    return appender != null && appender.respondedWithin(timeout);
  }

  /**
   * Transfers leadership, if this member is the leader and there is another voter. Of those that
   * are up to date, it chooses the one that has served longest, whose JVM is the fastest and which
   * a rolling restart has not just passed. Blocks for at most {@code timeout}.
   */
  public void transferBeforeShutdown(Duration timeout, ToLongFunction<String> servingMillis) {
    if (!leadership.isLeader()) {
      return;
    }
    long upToDate = leadership.commitIndex() - MAX_TRANSFEREE_LAG_ENTRIES;
    Optional<String> transferee =
        leadership.otherVoters().stream()
            .filter(peer -> matchIndex(peer) >= upToDate && isReachable(peer))
            .max(Comparator.comparingLong(servingMillis).thenComparingLong(this::matchIndex))
            .or(this::mostAdvancedVoter);
    if (transferee.isEmpty()) {
      return;
    }
    transferring.set(true); // never cleared, because the member is stopping
    try {
      transferAndLog(transferee.get(), timeout).get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      LOG.atWarn()
          .addKeyValue("local-member-id", leadership.peerId())
          .addKeyValue("error", e.toString())
          .log("stopping before the leadership transfer has finished");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Transfers leadership to another voter. If a transfer is already in progress, only waits to see
   * whether {@code target} becomes the leader. The future never completes exceptionally.
   *
   * <p>Ratis rejects all writes until the transferee is elected or the transfer times out.
   * Therefore a transfer to an unresponsive member fails immediately, and, as in etcd, a transfer
   * is aborted after one election timeout. The result is still {@code DONE} if the target becomes
   * the leader after that but within {@code timeout}.
   */
  public CompletableFuture<LeadershipTransferResult> transferLeadership(
      String target, Duration timeout) {
    if (!leadership.isLeader()) {
      return CompletableFuture.completedFuture(LeadershipTransferResult.NOT_LEADING);
    }
    if (target.equals(leadership.peerId())) {
      return CompletableFuture.completedFuture(LeadershipTransferResult.DONE);
    }
    if (!leadership.otherVoters().contains(target)) {
      return CompletableFuture.completedFuture(LeadershipTransferResult.NO_SUCH_VOTER);
    }
    if (timeout.toNanos() <= 0 || !respondedWithin(target, electionTimeout)) {
      return CompletableFuture.completedFuture(LeadershipTransferResult.TIMED_OUT);
    }
    long deadline = System.nanoTime() + timeout.toNanos();
    if (!leadership.isLeaderReady()) {
      // Ratis rejects a transfer until the leader has applied its first entry.
      return CompletableFuture.supplyAsync(
              () -> Duration.ofNanos(deadline - System.nanoTime()), POLL_EXECUTOR)
          .thenCompose(left -> transferLeadership(target, left));
    }
    if (!transferring.compareAndSet(false, true)) {
      return pollForLeader(RaftPeerId.valueOf(target), deadline);
    }
    return transferAndLog(
            target, timeout.compareTo(electionTimeout) < 0 ? timeout : electionTimeout)
        .handle((reply, failure) -> {
          boolean done = failure == null && reply.isSuccess();
          if (!done) {
            PendingTransferFix.clearPendingTransfer(division);
          }
          transferring.set(false);
          return done;
        })
        .thenCompose(done ->
            done
                ? CompletableFuture.completedFuture(LeadershipTransferResult.DONE)
                : pollForLeader(RaftPeerId.valueOf(target), deadline));
  }

  /** Polls until the target is the leader or the deadline has passed. */
  private CompletableFuture<LeadershipTransferResult> pollForLeader(
      RaftPeerId target, long deadline) {
    if (target.equals(division.getInfo().getLeaderId())) {
      return CompletableFuture.completedFuture(LeadershipTransferResult.DONE);
    }
    if (System.nanoTime() - deadline >= 0) {
      return CompletableFuture.completedFuture(LeadershipTransferResult.TIMED_OUT);
    }
    return CompletableFuture.supplyAsync(() -> target, POLL_EXECUTOR)
        .thenCompose(sameTarget -> pollForLeader(sameTarget, deadline));
  }

  private CompletableFuture<RaftClientReply> transferAndLog(String target, Duration timeout) {
    String self = leadership.peerId();
    long startNanos = System.nanoTime();
    CompletableFuture<RaftClientReply> transfer =
        submitTransfer(RaftPeerId.valueOf(target), timeout);
    LOG.atInfo()
        .addKeyValue("local-member-id", self)
        .addKeyValue("current-leader-member-id", self)
        .addKeyValue("transferee-member-id", target)
        .addKeyValue("transferee-member-name", appenders.name(target))
        .log("leadership transfer starting");
    return transfer.whenComplete((reply, failure) -> {
      if (failure == null && reply.isSuccess()) {
        LOG.atInfo()
            .addKeyValue("local-member-id", self)
            .addKeyValue("old-leader-member-id", self)
            .addKeyValue("new-leader-member-id", target)
            .addKeyValue("new-leader-member-name", appenders.name(target))
            .addKeyValue("took", GoDuration.formatMillis(System.nanoTime() - startNanos))
            .log("leadership transfer finished");
      } else {
        LOG.atWarn()
            .addKeyValue("local-member-id", self)
            .addKeyValue("transferee-member-id", target)
            .addKeyValue("transferee-member-name", appenders.name(target))
            .addKeyValue("error", String.valueOf(failure != null ? failure : reply.getException()))
            .log("leadership transfer failed");
      }
    });
  }

  private CompletableFuture<RaftClientReply> submitTransfer(
      @Nullable RaftPeerId transferee, Duration timeout) {
    try {
      return server.transferLeadershipAsync(
          requests.newTransferLeadershipRequest(transferee, timeout));
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }
}
