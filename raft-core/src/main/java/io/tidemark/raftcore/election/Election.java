package io.tidemark.raftcore.election;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.collect.Sets;
import io.tidemark.common.log.LogPosition;
import io.tidemark.raftcore.ConfState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Decides how one member votes, when it campaigns, and which configuration is in force. Sections
 * are those of the Raft dissertation, and T is the election timeout.
 *
 * <ul>
 *   <li>A vote depends on term and log alone (4.1). The candidate's configuration decides whose
 *       votes count, because that of the voter may be stale.
 *   <li>A pre-vote changes nothing in the voter (9.6), and a member that hears from its leader
 *       helps no other member to depose it (4.2.3).
 *   <li>A follower campaigns between T and 1.5 T after the last message of its leader, or after a
 *       heartbeat interval if the leader's process has ended. The voters take turns in the order of
 *       their IDs, which avoids a split vote.
 *   <li>An election takes as long as its disks and links need. A candidate waits for the members
 *       that have granted its pre-vote, and neither it nor its voters help another to interrupt it.
 *   <li>A leader changes one voter at a time, and switches when the change is committed; see ADR 8.
 * </ul>
 *
 * <p>Not thread-safe, and never blocks. Times are nanoseconds of a monotonic clock.
 */
public final class Election {
  /** The ID of no member. */
  public static final long NONE = 0;

  public enum Role {
    FOLLOWER,
    PRE_CANDIDATE,
    CANDIDATE,
    LEADER
  }

  private final long self;
  private final long heartbeat;
  private final long timeout;
  private final RandomGenerator random;

  /** When the first voter's turn begins. */
  private long dueAt;

  /** When {@link #onTimeout} may have something to do. */
  private long timeoutAt;

  /** When the next tick is expected, or null if at no certain time. */
  private @Nullable Long tickAt;

  private long contactAt;
  private long persistedAt;
  private long lastLeader = NONE;
  private boolean persisting;

  /** Whether a stream of the leader has closed since its last message. */
  private boolean disconnected;

  /** Whether a candidate has asked this member, since that message, and had the older log. */
  private boolean blocksCandidate;

  private @Nullable Campaign latestCampaign;

  /** The configuration of this member's current or last leadership. */
  private ConfState leading = ConfState.NONE;

  public Election(
      long self, Duration heartbeatInterval, Duration timeout, RandomGenerator random, long now) {
    this.self = self;
    this.heartbeat = heartbeatInterval.toNanos();
    this.timeout = timeout.toNanos();
    this.random = random;
    this.contactAt = now;
    this.persistedAt = now;
  }

  /** Returns the configuration by which a member campaigns: its newest, committed or not (4.1). */
  public static ConfState configuration(LocalState state) {
    List<ConfState> unapplied = state.unapplied();
    return unapplied.isEmpty() ? state.applied() : unapplied.get(unapplied.size() - 1);
  }

  public Role role(long term, long vote, long leader) {
    if (latestCampaign == null || !latestCampaign.isCurrent(term, vote, leader)) {
      return leader == self ? Role.LEADER : Role.FOLLOWER;
    }
    return latestCampaign.request.preVote() ? Role.PRE_CANDIDATE : Role.CANDIDATE;
  }

  /** Returns the time since the last message from a leader, or since the start. */
  public long silence(long now) {
    return now - contactAt;
  }

  /** Starts with a short timeout, like etcd's {@code --initial-election-tick-advance}. */
  public void onStart(LocalState state, long now) {
    boolean soleVoter = configuration(state).voters().equals(Set.of(self));
    schedule(now + randomizedTimeout() / (soleVoter ? 10 : 1));
    if (state.leader() != NONE) {
      restartTimeout(now);
    }
  }

  /** Records entries, a heartbeat or a snapshot chunk, unless their sender has been deposed. */
  public void onLeaderContact(long leaderTerm, long ownTerm, long now) {
    if (leaderTerm >= ownTerm) {
      contactAt = now;
      blocksCandidate = false;
      restartTimeout(now);
    }
  }

  /** That other streams are open proves nothing: the leader may have abandoned them. */
  public void onStreamClosed(long leaderTerm, long ownTerm, long now) {
    if (leaderTerm == ownTerm) {
      disconnected = true;
      timeoutAt = now;
    }
  }

  public void onPersisted(long now) {
    persisting = false;
    persistedAt = now;
    restartTimeout(now);
  }

  /**
   * Returns the time until the next tick, or 0 if {@link #onTimeout} must be called first. Any
   * other event but a leader's contact may shorten that time.
   */
  public long onTick(long leader, long now) {
    if (tickAt != null && now - tickAt > timeout / 4) {
      // The process was paused, and could hear no leader in that time.
      dueAt = now + Math.max(dueAt - now, Math.min(dueAt - tickAt, timeout));
    }
    lastLeader = leader == NONE ? lastLeader : leader;
    if (leader == self) {
      schedule(now + timeout * 3 / 2); // if this member steps down, the others campaign first
    }
    long wait = Math.max(0, Math.min(timeoutAt - now, timeout / 4));
    tickAt = wait == 0 ? null : now + wait;
    return wait;
  }

  public List<Action> onTimeout(LocalState state, long now) {
    if (state.leader() == self || !mayCampaign(state)) {
      timeoutAt = now + timeout / 4;
      return List.of();
    }
    if (!disconnected || lastLeader == NONE || silence(now) >= timeout) {
      return preVoteIfDue(state, now);
    }
    // Dial before each attempt, since a restarted proxy lets the leader reconnect.
    return configuration(state).voters().contains(lastLeader)
        ? List.of(new Action.Dial(lastLeader, timeout - silence(now)))
        : onDialed(state, true, now);
  }

  /** A refusal shows that the leader's process has ended. ZooKeeper's followers react alike. */
  public List<Action> onDialed(LocalState state, boolean refused, long now) {
    if (!disconnected || state.leader() == self) {
      return List.of();
    }
    if (!refused) {
      // An exiting process accepts connections for a moment longer than it serves them.
      timeoutAt = now + Math.max(heartbeat / 8, Math.min(silence(now) / 4, timeout - silence(now)));
      return List.of();
    }
    if (state.leader() == NONE) {
      return preVoteIfDue(state, now);
    }
    // A leader that is alive, behind a proxy that is not, has a heartbeat interval to reconnect.
    schedule(now + heartbeat);
    return List.of(new Action.ForgetLeader());
  }

  /** Earlier rounds continue, since their responses may only be slow. */
  private List<Action> preVoteIfDue(LocalState state, long now) {
    timeoutAt = dueAt + turn(state);
    List<Action> actions = new ArrayList<>();
    if (now - timeoutAt >= 0) {
      schedule(now + retryDelay(state, now));
      actions.add(new Action.ForgetLeader());
      if (!awaitsVotes(state)) {
        VoteRequest request = new VoteRequest(self, state.term(), state.lastEntry(), true);
        actions.addAll(new Campaign(request, state.vote(), state, Set.of(), now).start());
      }
    }
    return actions;
  }

  /**
   * A voter campaigns until it has applied its removal, since the others may need its log (4.2.2).
   * So does any member whose vote a candidate needs and cannot get, such as a learner that the
   * candidate takes for promoted. It leads only until its first entry is committed.
   */
  private boolean mayCampaign(LocalState state) {
    return blocksCandidate
        || state.applied().voters().contains(self)
        || state.unapplied().stream().anyMatch(conf -> conf.voters().contains(self));
  }

  public List<Action> onVoteRequest(LocalState state, VoteRequest request, long now) {
    long candidate = request.candidate();
    boolean newTerm = request.term() > state.term();
    boolean upToDate = !state.lastEntry().isAfter(request.lastEntry());
    boolean hasOtherLeader =
        state.leader() == self
            || (state.leader() != NONE && state.leader() != candidate && silence(now) < timeout);
    blocksCandidate |= !upToDate && !hasOtherLeader;
    if (request.preVote()) {
      boolean open =
          newTerm || (request.term() == state.term() && !awaitsOtherThan(candidate, state, now));
      return List.of(new Action.Respond(open && upToDate && !hasOtherLeader, state.term()));
    }
    // Only a leadership transfer skips the pre-vote, and its transferee is a voter.
    boolean disruptive = hasOtherLeader && !configuration(state).voters().contains(candidate);
    boolean hasVote =
        state.vote() == NONE
            ? state.leader() == NONE
            : state.vote() == candidate && state.leader() != self;
    if (disruptive || !(newTerm || (request.term() == state.term() && hasVote && upToDate))) {
      return List.of(new Action.Respond(false, state.term()));
    }
    return List.of(
        persist(request.term(), upToDate ? candidate : NONE),
        new Action.Respond(upToDate, request.term()));
  }

  /** Returns whether another member may still win this term's election with this one's vote. */
  private boolean awaitsOtherThan(long candidate, LocalState state, long now) {
    boolean justVoted = persistedAt - contactAt > 0 && now - persistedAt < timeout;
    return persisting
        || awaitsVotes(state)
        || (justVoted && state.vote() != NONE && state.vote() != candidate && state.vote() != self);
  }

  /** Returns whether this member is a candidate whose supporters have not all responded. */
  private boolean awaitsVotes(LocalState state) {
    return role(state.term(), state.vote(), state.leader()) == Role.CANDIDATE
        && latestCampaign != null
        && !latestCampaign.awaited.isEmpty();
  }

  public List<Action> onVoteResponse(
      LocalState state, Action.RequestVote sent, Action.Respond response, long now) {
    Campaign campaign = sent.campaign();
    boolean wasLastAwaited = campaign.awaited.remove(sent.voter()) && campaign.awaited.isEmpty();
    // A leader can be forgotten within its term, but its first entry has changed the log.
    if (!campaign.isCurrent(state.term(), state.vote(), state.leader())
        || !campaign.request.lastEntry().equals(state.lastEntry())) {
      return List.of();
    }
    if (response.term() > state.term()) {
      return List.of(persist(response.term(), NONE));
    }
    if (response.granted()) {
      campaign.granted.add(sent.voter());
    }
    if (campaign.granted.size() <= campaign.configuration.voters().size() / 2) {
      if (wasLastAwaited) {
        // Candidates collide if they begin within one message of each other, so the random delay
        // after a split vote grows with the time that the lost round took.
        long spread = 4 * Math.min(now - campaign.startedAt, 2 * timeout) + 1;
        schedule(now + retryDelay(state, now) + random.nextLong(spread));
      }
      return List.of();
    }
    if (campaign.request.preVote()) {
      return becomeCandidate(state, campaign.granted, now);
    }
    latestCampaign = null;
    blocksCandidate = false;
    leading = campaign.configuration;
    return List.of(new Action.BecomeLeader(leading));
  }

  /** Campaigns without a pre-vote, as the last step of a leadership transfer (3.10). */
  public List<Action> onTimeoutNow(LocalState state, long sender, LogPosition lastEntry, long now) {
    return state.leader() == sender
            && state.term() == lastEntry.term()
            && !lastEntry.isAfter(state.lastEntry())
        ? becomeCandidate(state, Set.of(sender), now)
        : List.of();
  }

  private List<Action> becomeCandidate(LocalState state, Set<Long> supporters, long now) {
    List<Action> actions = new ArrayList<>();
    if (mayCampaign(state)) {
      VoteRequest request = new VoteRequest(self, state.term() + 1, state.lastEntry(), false);
      actions.add(persist(request.term(), self));
      actions.addAll(new Campaign(request, self, state, supporters, now).start());
    }
    return actions;
  }

  private Action persist(long term, long vote) {
    persisting = true;
    return new Action.Persist(term, vote);
  }

  /**
   * Returns whether a member may append a configuration. A leader must have applied every earlier
   * one, including the first of its own term. Any majority before a change then overlaps any
   * majority after it, so the members may switch at different times.
   *
   * @throws IllegalArgumentException if it changes more than one voter, or demotes one
   */
  public boolean mayAppend(long leader, boolean hasUnappliedConfiguration, ConfState next) {
    if (leader != self || hasUnappliedConfiguration) {
      return false;
    }
    checkArgument(
        !next.voters().isEmpty()
            && Sets.symmetricDifference(leading.voters(), next.voters()).size() <= 1
            && Sets.intersection(leading.voters(), next.learners()).isEmpty(),
        "%s cannot follow %s",
        next,
        leading);
    return true;
  }

  /** As in etcd, a leader switches to a configuration just before it applies the entry. */
  public List<Action> onCommitted(LocalState state, LogPosition entry, ConfState next) {
    if (state.leader() != self || entry.term() != state.term()) {
      return List.of();
    }
    if (!next.voters().contains(self)) {
      return List.of(new Action.StepDown());
    }
    ConfState previous = leading;
    leading = next;
    return List.of(new Action.Reconfigure(entry.index(), previous, next));
  }

  /** The other voters may have received one more heartbeat. */
  private void restartTimeout(long now) {
    disconnected = false;
    schedule(now + timeout + heartbeat);
  }

  private void schedule(long at) {
    dueAt = at;
    timeoutAt = at;
  }

  /** Retries soon at first, because the other voters may have lost the leader a little later. */
  private long retryDelay(LocalState state, long now) {
    return silence(now) < 2 * timeout
        ? round(Math.max(2, candidates(state).size()))
        : randomizedTimeout();
  }

  private long randomizedTimeout() {
    return timeout / 2 + random.nextLong(timeout / 4);
  }

  /** Returns the delay of this member's turn. One that is not a voter is the last resort. */
  private long turn(LocalState state) {
    List<Long> candidates = candidates(state);
    int rank = candidates.indexOf(self);
    return rank < 0 ? timeout : rank * round(candidates.size()) / candidates.size();
  }

  /** Returns the time for one turn of each candidate. The first round ends before 1.5 T. */
  private long round(int candidates) {
    return Math.min(candidates * heartbeat, timeout / 2 - heartbeat);
  }

  private List<Long> candidates(LocalState state) {
    return configuration(state).voters().stream()
        .filter(id -> id == self || id != lastLeader)
        .sorted(Comparator.comparing(Long::toHexString))
        .toList();
  }

  /** One round of pre-votes or votes. It ends when the term, the vote or the leader changes. */
  public final class Campaign {
    private final VoteRequest request;
    private final long vote;
    private final ConfState configuration;
    private final long startedAt;
    private final Set<Long> granted = new HashSet<>();

    /** The other voters that are known to be running, and have not responded yet. */
    private final Set<Long> awaited;

    private Campaign(
        VoteRequest request, long vote, LocalState state, Set<Long> supporters, long now) {
      this.request = request;
      this.vote = vote;
      this.configuration = configuration(state);
      this.startedAt = now;
      this.awaited = new HashSet<>(Sets.intersection(supporters, configuration.voters()));
      awaited.remove(self);
    }

    /** Thread-safe. */
    public VoteRequest request() {
      return request;
    }

    private boolean isCurrent(long term, long ownVote, long leader) {
      return term == request.term() && ownVote == vote && leader == NONE;
    }

    private List<Action.RequestVote> start() {
      latestCampaign = this;
      return configuration.voters().stream()
          .sorted(Comparator.<Long, Boolean>comparing(id -> id != self).thenComparing(id -> id))
          .map(voter -> new Action.RequestVote(this, voter))
          .toList();
    }
  }
}
