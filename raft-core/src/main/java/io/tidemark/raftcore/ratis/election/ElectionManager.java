package io.tidemark.raftcore.ratis.election;

import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.raftcore.ConfState;
import io.tidemark.raftcore.peer.PeerClient;
import io.tidemark.raftcore.ratis.configuration.ConfigurationReader;
import io.tidemark.raftcore.ratis.configuration.LeaderConfiguration;
import io.tidemark.raftcore.ratis.replication.DivisionLeadership;
import io.tidemark.raftcore.ratis.rpc.PeerIds;
import io.tidemark.raftcore.ratis.rpc.TermFence;
import io.tidemark.raftcore.ratis.transport.RaftTransport;
import io.tidemark.raftcore.ratis.workaround.ElectionControl;
import java.time.Duration;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/**
 * Votes and campaigns, with Ratis's messages and the rules of the Raft dissertation.
 *
 * <ul>
 *   <li>A vote depends on term and log alone (section 4.1). The candidate's configuration decides
 *       whose votes count, because that of the voter may be stale.
 *   <li>A pre-vote changes nothing in the voter (section 9.6). As in Ratis, it carries the
 *       candidate's current term, and not the next.
 *   <li>A member that hears from its leader helps no other member to depose it (section 4.2.3).
 *   <li>An election takes as long as its disks and links need. A candidate waits for the votes of
 *       the members that have just granted its pre-vote, and neither it nor its voters help another
 *       member to interrupt it.
 * </ul>
 *
 * <p>Thread-safe. Changes are made under Ratis's server lock, and block on disk I/O.
 */
public final class ElectionManager {
  /**
   * The deadline of a request for a vote, in election timeouts: two messages, two fsyncs for the
   * vote and two for a term that the voter may be persisting, each below one election timeout.
   */
  private static final int VOTE_TIMEOUTS = 6;

  private final RaftServer.Division division;
  private final DivisionLeadership leadership;
  private final ElectionControl control;
  private final ConfigurationReader configurations;
  private final LeaderConfiguration leaderConfiguration;
  private final ElectionTimer timer;
  private final TermFence fence;
  private final long timeoutNanos;
  private final Runnable fsyncVote;
  private final Consumer<Throwable> onFatalError;
  private volatile boolean running;
  private volatile @Nullable Campaign latestCampaign;
  private volatile boolean persisting;

  /**
   * Creates the manager of one member.
   *
   * @param fsyncVote makes the term and vote durable, and throws if it cannot
   */
  public ElectionManager(
      RaftServer.Division division,
      ElectionControl control,
      ConfigurationReader configurations,
      LeaderConfiguration leaderConfiguration,
      DivisionLeadership leadership,
      ElectionTimer timer,
      TermFence fence,
      Duration electionTimeout,
      Runnable fsyncVote,
      Consumer<Throwable> onFatalError) {
    this.division = division;
    this.leadership = leadership;
    this.control = control;
    this.configurations = configurations;
    this.leaderConfiguration = leaderConfiguration;
    this.timer = timer;
    this.fence = fence;
    this.timeoutNanos = electionTimeout.toNanos();
    this.fsyncVote = fsyncVote;
    this.onFatalError = onFatalError;
  }

  /** Begins to vote and to campaign. Must be called once Ratis has started. */
  public void start() {
    synchronized (division) {
      control.startAsFollower();
    }
    running = true;
    timer.start(this);
  }

  /** Casts no further vote, and ends the timer. Does not block. */
  public void stop() {
    running = false;
    timer.wakeUp();
  }

  /** Returns whether this member takes part in elections. Does not block. */
  public boolean isRunning() {
    return running && division.getInfo().isAlive();
  }

  /** Returns whether this member is a candidate or pre-candidate. Does not block. */
  public boolean isCampaigning() {
    Campaign campaign = latestCampaign;
    return campaign != null && campaign.isCurrent();
  }

  /**
   * Decides on a vote or pre-vote. A vote must be requested within the {@link TermFence}, and is
   * durable when this method returns.
   *
   * @return a response without a header
   */
  public RequestVoteReplyProto.Builder onRequestVote(RequestVoteRequestProto request) {
    RaftPeerId candidate = RaftPeerId.valueOf(request.getServerRequest().getRequestorId());
    TermIndex lastEntry = TermIndex.valueOf(request.getCandidateLastEntry());
    long term = request.getCandidateTerm();
    boolean granted =
        request.getPreVote()
            ? grantsPreVote(candidate, term, lastEntry)
            : vote(candidate, term, lastEntry);

    RequestVoteReplyProto.Builder reply = RequestVoteReplyProto.newBuilder();
    reply.setTerm(leadership.term()).getServerReplyBuilder().setSuccess(granted);
    VoteLogger.logVote(request, reply.build());
    return reply;
  }

  private boolean grantsPreVote(RaftPeerId candidate, long term, TermIndex lastEntry) {
    long ownTerm = leadership.term();
    return (term > ownTerm || (term == ownTerm && !awaitsOtherThan(candidate)))
        && !hasLeaderOtherThan(candidate)
        && isUpToDate(lastEntry);
  }

  /**
   * Returns whether another member may still win the election of this term with this one's vote.
   */
  private boolean awaitsOtherThan(RaftPeerId candidate) {
    RaftPeerId votedFor = control.votedFor();
    return persisting
        || awaitsVotes()
        || (votedFor != null
            && !votedFor.equals(candidate)
            && !votedFor.equals(division.getId())
            && timer.hasJustVoted());
  }

  /** Returns whether this member is a candidate whose supporters have not all responded. */
  private boolean awaitsVotes() {
    Campaign campaign = latestCampaign;
    return campaign != null && !campaign.awaited.isEmpty() && campaign.isCurrent();
  }

  private boolean vote(RaftPeerId candidate, long term, TermIndex lastEntry) {
    synchronized (division) {
      // Only a leadership transfer skips the pre-vote, and its transferee is a voter.
      boolean disruptive = hasLeaderOtherThan(candidate) && !isVoter(candidate);
      if (!isRunning() || term < leadership.term() || disruptive) {
        return false;
      }
      boolean newTerm = term > leadership.term();
      RaftPeerId votedFor = control.votedFor();
      boolean canVote =
          newTerm
              || (votedFor == null
                  ? leader() == null
                  : votedFor.equals(candidate) && !leadership.isLeader());
      boolean granted = canVote && isUpToDate(lastEntry);
      if (granted || newTerm) {
        setHardState(term, granted ? candidate : null);
      }
      return granted;
    }
  }

  /**
   * Campaigns without a pre-vote if the sender is this member's leader, as the last step of a
   * leadership transfer; etcd-raft's {@code MsgTimeoutNow}. Returns whether it did.
   */
  public boolean onTimeoutNow(RaftPeerId sender, TermIndex leaderLastEntry) {
    return campaignIf(
        leaderLastEntry.getTerm(),
        Set.of(memberId(sender)),
        () -> sender.equals(leader()) && control.lastEntry().compareTo(leaderLastEntry) >= 0);
  }

  /** Forgets the leader if a condition holds under the server lock, and returns whether it did. */
  boolean forgetLeaderIf(BooleanSupplier condition) {
    synchronized (division) {
      boolean forget = !division.getInfo().isLeader() && condition.getAsBoolean();
      if (forget) {
        control.forgetLeader();
      }
      return forget;
    }
  }

  /** Asks for pre-votes. Earlier rounds continue, since their responses may only be slow. */
  void preVote() {
    Campaign campaign;
    synchronized (division) {
      if (awaitsVotes() || !configurations.isPromotable()) {
        return;
      }
      campaign = new Campaign(true, Set.of());
      latestCampaign = campaign;
    }
    campaign.start();
  }

  /** Stops the member, unless the failure is an effect of its shutdown. */
  void fail(Throwable cause) {
    if (isRunning()) {
      stop();
      onFatalError.accept(cause);
    }
  }

  /**
   * Becomes a candidate in the term after {@code term}, and returns whether it did.
   *
   * @param supporters the members that have just asked this one to campaign, or allowed it
   */
  private boolean campaignIf(long term, Set<Long> supporters, BooleanSupplier condition) {
    Campaign[] campaign = new Campaign[1];
    fence.tryRun(
        term + 1,
        () -> {
          synchronized (division) {
            if (isRunning()
                && leadership.term() == term
                && configurations.isPromotable()
                && condition.getAsBoolean()) {
              setHardState(term + 1, division.getId());
              campaign[0] = new Campaign(false, supporters);
              latestCampaign = campaign[0];
            }
          }
        });
    if (campaign[0] != null) {
      // gRPC would cancel the requests when the TimeoutNow call that caused them ends.
      Context.ROOT.run(campaign[0]::start);
    }
    return campaign[0] != null;
  }

  private void setHardState(long term, @Nullable RaftPeerId vote) {
    persisting = true;
    try {
      control.setHardState(term, vote);
      fsyncVote.run();
      timer.onVote();
    } catch (RuntimeException e) {
      fail(e);
      throw e;
    } finally {
      persisting = false;
    }
  }

  private boolean isUpToDate(TermIndex candidateLastEntry) {
    return candidateLastEntry.compareTo(control.lastEntry()) >= 0;
  }

  private boolean isVoter(RaftPeerId id) {
    return configurations.current().voters().contains(memberId(id));
  }

  static long memberId(RaftPeerId id) {
    return PeerIds.memberId(id.toString());
  }

  private boolean hasLeaderOtherThan(RaftPeerId candidate) {
    RaftPeerId leader = leader();
    return leadership.isLeader()
        || (leader != null && !leader.equals(candidate) && timer.silenceNanos() < timeoutNanos);
  }

  private @Nullable RaftPeerId leader() {
    return division.getInfo().getLeaderId();
  }

  /**
   * One round of pre-votes or votes, created under the server lock. It ends when the term, the
   * vote, the leader or the log changes. A leader can be forgotten within its term, but its first
   * entry has changed the log.
   */
  private final class Campaign {
    private final boolean preVote;
    private final long term = leadership.term();
    private final @Nullable RaftPeerId votedFor = control.votedFor();
    private final TermIndex lastEntry = control.lastEntry();
    private final ConfState configuration = configurations.current();
    private final long startNanos = System.nanoTime();

    /** The other voters that are known to be running, and have not responded yet. */
    private final Set<Long> awaited = ConcurrentHashMap.newKeySet();

    /** The voters that have granted their vote. Guarded by the server lock. */
    private final Set<Long> granted = new HashSet<>();

    Campaign(boolean preVote, Set<Long> supporters) {
      this.preVote = preVote;
      awaited.addAll(supporters);
      awaited.retainAll(configuration.voters());
      awaited.remove(memberId(division.getId()));
    }

    boolean isCurrent() {
      return isRunning()
          && leadership.term() == term
          && leader() == null
          && Objects.equals(votedFor, control.votedFor());
    }

    void start() {
      for (long voter : configuration.voters()) {
        if (voter != memberId(division.getId())) {
          requestVote(RaftPeerId.valueOf(PeerIds.of(voter)));
        }
      }
      count(division.getId(), true, term);
    }

    private void requestVote(RaftPeerId voter) {
      RequestVoteRequestProto request =
          RequestVoteRequestProto.newBuilder()
              .setServerRequest(
                  RaftRpcRequestProto.newBuilder()
                      .setRequestorId(division.getId().toByteString())
                      .setReplyId(voter.toByteString())
                      .setRaftGroupId(
                          RaftGroupIdProto.newBuilder()
                              .setId(division.getMemberId().getGroupId().toByteString())))
              .setCandidateTerm(term)
              .setCandidateLastEntry(lastEntry.toProto())
              .setPreVote(preVote)
              .build();
      ManagedChannel channel = RaftTransport.channels(division.getRaftServer(), voter).heartbeats();
      channel.resetConnectBackoff(); // a new voter may have been started long after it was added
      Futures.logFailure(
          PeerClient.call(
                  channel,
                  RaftServerProtocolServiceGrpc.getRequestVoteMethod(),
                  request,
                  VOTE_TIMEOUTS * timeoutNanos)
              .exceptionally(failure -> RequestVoteReplyProto.getDefaultInstance())
              .thenAccept(
                  reply -> count(voter, reply.getServerReply().getSuccess(), reply.getTerm())));
      VoteLogger.logSent(request);
    }

    /** Counts a response. A failed call counts as a rejection. */
    private void count(RaftPeerId voter, boolean isGranted, long voterTerm) {
      try {
        Set<Long> majority = poll(memberId(voter), isGranted, voterTerm);
        if (preVote && !majority.isEmpty()) {
          campaignIf(term, majority, this::isValid);
        }
      } catch (RuntimeException e) {
        fail(e);
      }
    }

    private boolean isValid() {
      return isCurrent() && lastEntry.equals(control.lastEntry());
    }

    /** Returns the voters that have won the round for this member, or an empty set. */
    private Set<Long> poll(long voter, boolean isGranted, long voterTerm) {
      synchronized (division) {
        boolean wasLastAwaited = awaited.remove(voter) && awaited.isEmpty();
        if (!isValid()) {
          return Set.of();
        }
        if (voterTerm > term) {
          setHardState(voterTerm, null);
          return Set.of();
        }
        if (isGranted && configuration.voters().contains(voter)) {
          granted.add(voter);
        }
        if (granted.size() <= configuration.voters().size() / 2) {
          if (wasLastAwaited) {
            timer.retry(System.nanoTime() - startNanos);
          }
          return Set.of();
        }
        if (!preVote) {
          latestCampaign = null;
          leaderConfiguration.becomeLeader(configuration);
        }
        return Set.copyOf(granted);
      }
    }
  }
}
