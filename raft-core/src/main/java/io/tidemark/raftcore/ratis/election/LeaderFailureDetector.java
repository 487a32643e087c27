package io.tidemark.raftcore.ratis.election;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.raftcore.ratis.workaround.ElectionControl;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts an election on a follower whose leader has failed.
 *
 * <ul>
 *   <li>If the leader's streams have closed and its peer port refuses a new connection, its process
 *       has ended. The follower forgets it, as a ZooKeeper follower does, and campaigns after a
 *       heartbeat interval.
 *   <li>If the leader is silent, the follower campaigns between T and 1.5 T after its last message,
 *       for an election timeout T.
 * </ul>
 *
 * <p>The followers take turns in the order of their IDs, which avoids a split vote. Every election
 * begins with a pre-vote, so it succeeds only if a majority has lost the leader. If these attempts
 * fail, Ratis's randomized timer starts the next.
 *
 * <p>Thread-safe; no method blocks.
 */
public final class LeaderFailureDetector {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderFailureDetector.class);

  /** The first attempt can come too early for another voter, and the second can split the vote. */
  private static final int MAX_CAMPAIGNS = 3;

  /** Tests whether a member is running. */
  public interface Dialer {
    /** Returns whether a new connection to the member is refused within the timeout. Blocks. */
    boolean isRefused(String peerId, long timeoutNanos) throws InterruptedException;
  }

  private final RaftServer.Division division;
  private final ElectionControl control;
  private final Dialer dialer;
  private final Executor blockingExecutor;
  private final long heartbeatNanos;
  private final long timeoutNanos;

  private volatile long contactNanos = System.nanoTime();

  /** The open AppendEntries streams of {@link #streamTerm}, the highest term that has had one. */
  @GuardedBy("this")
  private int openStreams;

  @GuardedBy("this")
  private long streamTerm = -1;

  @GuardedBy("this")
  private @Nullable Failover failover;

  @GuardedBy("this")
  private long tickNanos = System.nanoTime();

  /** When this process last resumed after a pause, during which it could hear no leader. */
  @GuardedBy("this")
  private long resumedNanos = tickNanos;

  public LeaderFailureDetector(
      RaftServer.Division division,
      Dialer dialer,
      Executor blockingExecutor,
      Duration heartbeatInterval,
      Duration electionTimeout) {
    this.division = division;
    this.control = new ElectionControl(division);
    this.dialer = dialer;
    this.blockingExecutor = blockingExecutor;
    this.heartbeatNanos = heartbeatInterval.toNanos();
    this.timeoutNanos = electionTimeout.toNanos();
  }

  /** Records that entries, a heartbeat or a snapshot chunk have arrived. */
  public void onLeaderContact() {
    contactNanos = System.nanoTime();
  }

  /** Returns the time since the last {@link #onLeaderContact}, or since the start. */
  public long silenceNanos() {
    long last = contactNanos;
    return System.nanoTime() - last;
  }

  /** Records the first request of an AppendEntries stream. */
  public synchronized void onStreamOpened(long term) {
    if (term > streamTerm) {
      streamTerm = term;
      openStreams = 0;
    }
    openStreams += term == streamTerm ? 1 : 0;
  }

  /** Records the end of a stream for which {@link #onStreamOpened} was called. */
  public synchronized void onStreamClosed(long term) {
    if (term == streamTerm && --openStreams == 0 && term == division.getInfo().getCurrentTerm()) {
      startFailover();
    }
  }

  /** Checks whether the leader is silent. Must be called at least once per heartbeat interval. */
  public synchronized void tick() {
    long now = System.nanoTime();
    resumedNanos = now - tickNanos > timeoutNanos / 2 ? now : resumedNanos;
    tickNanos = now;
    if (Math.min(silenceNanos(), now - resumedNanos) >= timeoutNanos) {
      startFailover();
    }
  }

  /** Records this member's response to a candidate. */
  public synchronized void onVote(boolean preVote, boolean granted) {
    if (failover != null) {
      failover.onVote(preVote, granted);
      notifyAll();
    }
  }

  @GuardedBy("this")
  private void startFailover() {
    DivisionInfo info = division.getInfo();
    RaftPeerId leader = info.getLeaderId();
    if (leader == null || !info.isFollower() || (failover != null && failover.isCurrent())) {
      return;
    }
    List<String> candidates =
        division.getRaftConf().getCurrentPeers().stream()
            .filter(voter -> !voter.getId().equals(leader))
            .map(voter -> voter.getId().toString())
            .sorted()
            .toList();
    int rank = candidates.indexOf(division.getId().toString());
    if (rank >= 0) {
      failover = new Failover(leader, rank, candidates.size());
      try {
        blockingExecutor.execute(failover);
      } catch (RejectedExecutionException stopping) {
        failover = null;
      }
    }
  }

  /** The reaction to one suspected failure. It ends with the next message from a leader. */
  private final class Failover implements Runnable {
    private final RaftPeerId leader;
    private final long lastContactNanos = contactNanos;
    private final long startNanos = System.nanoTime();
    private final int rank;
    private final int candidates;

    /** The time between the turns of two members. All turns end before 1.5 T. */
    private final long stepNanos;

    /** When this member may campaign. Guarded by the detector's lock. */
    private long turnNanos;

    private volatile boolean ended;

    Failover(RaftPeerId leader, int rank, int candidates) {
      this.leader = leader;
      this.rank = rank;
      this.candidates = candidates;
      this.stepNanos = Math.min(heartbeatNanos, (timeoutNanos / 2 - heartbeatNanos) / candidates);
      // The other voters may have received one more heartbeat, and reject pre-votes for as long.
      this.turnNanos = lastContactNanos + timeoutNanos + heartbeatNanos + rank * stepNanos;
    }

    boolean isCurrent() {
      DivisionInfo info = division.getInfo();
      return !ended && contactNanos == lastContactNanos && info.isAlive() && !info.isLeader();
    }

    void onVote(boolean preVote, boolean granted) {
      if (granted) {
        ended |= !preVote;
        turnNanos = nextRound();
      } else if (preVote && candidates <= 3) {
        turnNanos = System.nanoTime(); // the candidate cannot win without this member
      }
    }

    private long nextRound() {
      return System.nanoTime() + (candidates + rank) * stepNanos;
    }

    @Override
    public void run() {
      try {
        campaignInTurn();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } finally {
        ended = true;
      }
    }

    private void campaignInTurn() throws InterruptedException {
      boolean forgotten = false;
      long retryNanos = (rank + 1) * stepNanos / 8;
      long endNanos = startNanos + 2 * timeoutNanos;
      for (int campaigns = 0;
          campaigns < MAX_CAMPAIGNS && isCurrent() && System.nanoTime() - endNanos < 0; ) {
        // Dial before each attempt, since a restarted proxy lets the leader reconnect.
        long untilTimeout = timeoutNanos - silenceNanos();
        boolean refused = untilTimeout > 0 && dialer.isRefused(leader.toString(), untilTimeout);

        if (!isCurrent()) {
          return;
        }
        if (refused && !forgotten) {
          forgotten = true;
          forgetLeader();
        }
        if (untilTurn() <= 0 && control.campaign(Duration.ofNanos(refused ? 0 : timeoutNanos))) {
          campaigns++;
          synchronized (LeaderFailureDetector.this) {
            turnNanos = nextRound();
          }
        }
        synchronized (LeaderFailureDetector.this) {
          // An exiting process accepts connections for a moment longer than it serves them.
          long untilDial = forgotten ? Long.MAX_VALUE : Math.max(retryNanos, silenceNanos() / 4);
          long untilTurn = untilTurn();
          TimeUnit.NANOSECONDS.timedWait(
              LeaderFailureDetector.this,
              untilTurn > 0 ? Math.min(untilTurn, untilDial) : retryNanos);
        }
      }
    }

    private void forgetLeader() {
      LOG.atWarn()
          .addKeyValue("local-member-id", division.getId())
          .addKeyValue("leader-member-id", leader)
          .log("the leader has closed its connections and refuses new ones");
      control.forgetLeader(leader);
      synchronized (LeaderFailureDetector.this) {
        // A leader that is alive, behind a proxy that is not, has a heartbeat interval to
        // reconnect.
        turnNanos += Math.min(0, startNanos + heartbeatNanos + rank * stepNanos - turnNanos);
      }
    }

    private long untilTurn() {
      synchronized (LeaderFailureDetector.this) {
        return turnNanos - System.nanoTime();
      }
    }
  }
}
