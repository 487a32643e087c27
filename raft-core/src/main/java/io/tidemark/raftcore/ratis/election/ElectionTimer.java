package io.tidemark.raftcore.ratis.election;

import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.raftcore.config.RaftNodeConfig;
import io.tidemark.raftcore.ratis.configuration.ConfigurationReader;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when this member campaigns, for an election timeout T.
 *
 * <ul>
 *   <li>If the leader is silent, between T and 1.5 T after its last message.
 *   <li>If a stream of the leader has closed and its peer port refuses a new connection, its
 *       process has ended. The follower forgets it, as a ZooKeeper follower does, and campaigns
 *       after a heartbeat interval. It does the same if that leader has removed itself.
 * </ul>
 *
 * <p>The voters take turns in the order of their IDs, which avoids a split vote. A campaign begins
 * with a pre-vote, so it is harmless to repeat it. Only a leader's message, a new term or a vote
 * postpones it.
 *
 * <p>Runs on its own thread, which may wait for the disk and the network. Thread-safe; no method
 * blocks.
 */
public final class ElectionTimer {
  private static final Logger LOG = LoggerFactory.getLogger(ElectionTimer.class);

  /** Tests whether a member is running. */
  public interface Dialer {
    /** Returns whether a new connection to the member is refused within the timeout. Blocks. */
    boolean isRefused(String peerId, long timeoutNanos) throws InterruptedException;
  }

  private final RaftServer.Division division;
  private final Dialer dialer;
  private final ConfigurationReader configuration;
  private final long self;
  private final long heartbeatNanos;
  private final long timeoutNanos;

  /** When the first voter's turn begins. */
  private final AtomicLong dueNanos = new AtomicLong();

  private volatile long contactNanos = System.nanoTime();

  /** When this member last persisted a term or a vote. */
  private volatile long voteNanos = contactNanos;

  /** Whether a stream of the leader has closed since its last message. */
  private volatile boolean disconnected;

  private volatile @Nullable RaftPeerId lastLeader;
  private volatile @Nullable Thread thread;

  public ElectionTimer(
      RaftServer.Division division,
      ConfigurationReader configuration,
      Dialer dialer,
      RaftNodeConfig config) {
    this.division = division;
    this.dialer = dialer;
    this.configuration = configuration;
    this.self = config.memberId();
    this.heartbeatNanos = config.heartbeatInterval().toNanos();
    this.timeoutNanos = config.electionTimeout().toNanos();
  }

  /** Records entries, a heartbeat or a snapshot chunk, unless their sender has been deposed. */
  public void onLeaderContact(long term) {
    if (term >= division.getInfo().getCurrentTerm()) {
      contactNanos = System.nanoTime();
      reset();
    }
  }

  /** Returns the time since the last message from a leader, or since the start. */
  public long silenceNanos() {
    long last = contactNanos;
    return System.nanoTime() - last;
  }

  /**
   * Records the end of an AppendEntries stream. That other streams are open proves nothing: the
   * leader may have abandoned them during an outage.
   */
  public void onStreamClosed(long term) {
    if (term == division.getInfo().getCurrentTerm()) {
      disconnected = true;
      wakeUp();
    }
  }

  /** Restarts the timeout. The other voters may have received one more heartbeat. */
  void reset() {
    disconnected = false;
    dueNanos.set(System.nanoTime() + timeoutNanos + heartbeatNanos);
  }

  /** Records that a term or a vote has been persisted. */
  void onVote() {
    voteNanos = System.nanoTime();
    reset();
  }

  /** Returns whether this member has voted within the timeout, and heard no leader since. */
  boolean hasJustVoted() {
    long voted = voteNanos;
    return voted - contactNanos > 0 && System.nanoTime() - voted < timeoutNanos;
  }

  /**
   * Schedules another campaign after a split vote. Candidates collide if they begin within one
   * message of each other, so the random delay grows with the time that the lost round took.
   */
  void retry(long roundNanos) {
    long spreadNanos = 4 * Math.min(roundNanos, 2 * timeoutNanos) + 1;
    dueNanos.set(
        System.nanoTime() + retryNanos() + ThreadLocalRandom.current().nextLong(spreadNanos));
    wakeUp();
  }

  void wakeUp() {
    LockSupport.unpark(thread);
  }

  /** Starts with a short timeout, like etcd's {@code --initial-election-tick-advance}. */
  void start(ElectionManager elections) {
    boolean soleVoter = configuration.current().voters().equals(Set.of(self));
    dueNanos.set(System.nanoTime() + (soleVoter ? randomizedNanos() / 10 : randomizedNanos()));
    if (division.getInfo().getLeaderId() != null) {
      reset();
    }
    Thread created =
        DaemonThreads.create("tidemark-" + division.getId() + "-election", () -> run(elections));
    thread = created;
    created.start();
  }

  private void run(ElectionManager elections) {
    try {
      while (elections.isRunning()) {
        long waitNanos = Math.min(poll(elections), timeoutNanos / 4);
        long wakeNanos = System.nanoTime() + waitNanos;
        LockSupport.parkNanos(waitNanos);
        long now = System.nanoTime();
        if (now - wakeNanos > timeoutNanos / 4) {
          // The process was paused, and could hear no leader in that time.
          long remaining = Math.min(dueNanos.get() - wakeNanos, timeoutNanos);
          dueNanos.updateAndGet(due -> now + Math.max(due - now, remaining));
        }
      }
    } catch (InterruptedException | RuntimeException e) {
      elections.fail(e);
    }
  }

  /** Campaigns if it is this member's turn, and returns the nanoseconds until the next poll. */
  private long poll(ElectionManager elections) throws InterruptedException {
    long due = dueNanos.get();
    long startNanos = System.nanoTime();
    RaftPeerId leader = division.getInfo().getLeaderId();
    RaftPeerId suspect = leader == null ? lastLeader : leader;
    lastLeader = suspect;
    if (division.getInfo().isLeader()) {
      // If this member steps down, the others campaign first.
      dueNanos.set(startNanos + timeoutNanos * 3 / 2);
      return timeoutNanos;
    }
    if (!disconnected && due - startNanos > 0) {
      return due - startNanos; // without reading the log
    }
    if (!configuration.isPromotable()) {
      return timeoutNanos;
    }

    // Dial before each attempt, since a restarted proxy lets the leader reconnect.
    long untilTimeout = timeoutNanos - silenceNanos();
    if (disconnected && suspect != null && untilTimeout > 0) {
      boolean removed =
          !configuration.current().voters().contains(ElectionManager.memberId(suspect));
      if (!removed && !dialer.isRefused(suspect.toString(), untilTimeout)) {
        // An exiting process accepts connections for a moment longer than it serves them.
        long silence = silenceNanos();
        return Math.max(heartbeatNanos / 8, Math.min(silence / 4, timeoutNanos - silence));
      }
      // A leader that is alive, behind a proxy that is not, has a heartbeat interval to reconnect.
      if (leader != null
          && elections.forgetLeaderIf(
              () -> dueNanos.compareAndSet(due, startNanos + heartbeatNanos))) {
        LOG.atWarn()
            .addKeyValue("local-member-id", division.getId())
            .addKeyValue("leader-member-id", leader)
            .log(
                removed
                    ? "the leader has closed its connections and is no longer a voter"
                    : "the leader has closed its connections and refuses new ones");
      }
    }

    long now = System.nanoTime();
    if (now - due >= turnNanos()
        && elections.forgetLeaderIf(() -> dueNanos.compareAndSet(due, now + retryNanos()))) {
      elections.preVote();
    }
    return Math.max(0, dueNanos.get() + turnNanos() - System.nanoTime());
  }

  /** Retries soon at first, because the other voters may have lost the leader a little later. */
  private long retryNanos() {
    return silenceNanos() < 2 * timeoutNanos
        ? roundNanos(Math.max(2, candidates().size()))
        : randomizedNanos();
  }

  private long randomizedNanos() {
    return timeoutNanos / 2 + ThreadLocalRandom.current().nextLong(timeoutNanos / 4);
  }

  /** Returns the delay of this member's turn. One that is being removed is the last resort. */
  private long turnNanos() {
    List<Long> candidates = candidates();
    int rank = candidates.indexOf(self);
    return rank < 0 ? timeoutNanos : rank * roundNanos(candidates.size()) / candidates.size();
  }

  /** Returns the time for one turn of each candidate. The first round ends before 1.5 T. */
  private long roundNanos(int candidates) {
    return Math.min(candidates * heartbeatNanos, timeoutNanos / 2 - heartbeatNanos);
  }

  private List<Long> candidates() {
    RaftPeerId leader = lastLeader;
    return configuration.current().voters().stream()
        .filter(id -> id == self || leader == null || id != ElectionManager.memberId(leader))
        .sorted(Comparator.comparing(Long::toHexString))
        .toList();
  }
}
