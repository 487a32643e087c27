package io.tidemark.raftcore.ratis.election;

import io.grpc.Context;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.raftcore.peer.PeerClient;
import io.tidemark.raftcore.ratis.replication.DivisionLeadership;
import io.tidemark.raftcore.ratis.rpc.TermFence;
import io.tidemark.raftcore.ratis.transport.RaftTransport;
import io.tidemark.raftcore.ratis.workaround.ElectionControl;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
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
 * </ul>
 *
 * <p>Thread-safe. Changes are made under Ratis's server lock, and block on disk I/O.
 */
public final class ElectionManager {
  private final RaftServer.Division division;
  private final DivisionLeadership leadership;
  private final ElectionControl control;
  private final ElectionTimer timer;
  private final TermFence fence;
  private final long timeoutNanos;
  private final Runnable fsyncVote;
  private final Consumer<Throwable> onFatalError;
  private volatile boolean running;
  private volatile @Nullable Campaign latestCampaign;

  /**
   * Must be called before Ratis starts.
   *
   * @param fsyncVote makes the term and vote durable, and throws if it cannot
   */
  public ElectionManager(
      RaftServer.Division division,
      DivisionLeadership leadership,
      ElectionTimer timer,
      TermFence fence,
      Duration electionTimeout,
      Runnable fsyncVote,
      Consumer<Throwable> onFatalError) {
    this.division = division;
    this.leadership = leadership;
    this.control = new ElectionControl(division);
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
            ? term >= leadership.term() && !hasLeaderOtherThan(candidate) && isUpToDate(lastEntry)
            : vote(candidate, term, lastEntry);

    RequestVoteReplyProto.Builder reply = RequestVoteReplyProto.newBuilder();
    reply.setTerm(leadership.term()).getServerReplyBuilder().setSuccess(granted);
    VoteLogger.logVote(request, reply.build());
    return reply;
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
        () -> sender.equals(leader()) && control.lastEntry().compareTo(leaderLastEntry) >= 0);
  }

  /**
   * Returns whether this member may campaign. A voter does so until its removal is committed, since
   * the others may need its log (section 4.2.2).
   */
  boolean isPromotable() {
    RaftConfiguration configuration = division.getRaftConf();
    return isVoter(division.getId())
        || (control.wasVoter() && leadership.commitIndex() < configuration.getLogEntryIndex());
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
    new Campaign(true).start();
  }

  /** Stops the member, unless the failure is an effect of its shutdown. */
  void fail(Throwable cause) {
    if (isRunning()) {
      stop();
      onFatalError.accept(cause);
    }
  }

  /** Becomes a candidate in the term after {@code term}, and returns whether it did. */
  private boolean campaignIf(long term, BooleanSupplier condition) {
    Campaign[] campaign = new Campaign[1];
    fence.tryRun(
        term + 1,
        () -> {
          synchronized (division) {
            if (isRunning()
                && leadership.term() == term
                && isPromotable()
                && condition.getAsBoolean()) {
              setHardState(term + 1, division.getId());
              campaign[0] = new Campaign(false);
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
    try {
      control.setHardState(term, vote);
      fsyncVote.run();
    } catch (RuntimeException e) {
      fail(e);
      throw e;
    }
    timer.reset();
  }

  private boolean isUpToDate(TermIndex candidateLastEntry) {
    return candidateLastEntry.compareTo(control.lastEntry()) >= 0;
  }

  /** Returns whether a member votes in the configuration, or in either half of a joint one. */
  private boolean isVoter(RaftPeerId id) {
    return division.getRaftConf().getPeer(id, RaftPeerRole.FOLLOWER) != null;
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
   * One round of pre-votes or votes. It ends when the term, the vote or the leader changes. A
   * leader can be forgotten within its term, but its first entry has replaced the configuration.
   */
  private final class Campaign {
    private final boolean preVote;
    private final long term = leadership.term();
    private final @Nullable RaftPeerId votedFor = control.votedFor();
    private final TermIndex lastEntry = control.lastEntry();
    private final RaftConfiguration configuration = division.getRaftConf();

    /**
     * The responses by peer ID. A failed call counts as a rejection. Guarded by the server lock.
     */
    private final Map<String, Boolean> votes = new HashMap<>();

    Campaign(boolean preVote) {
      this.preVote = preVote;
    }

    boolean isCurrent() {
      return isRunning()
          && leadership.term() == term
          && leader() == null
          && configuration.equals(division.getRaftConf())
          && Objects.equals(votedFor, control.votedFor());
    }

    void start() {
      latestCampaign = this;
      for (RaftPeer voter : configuration.getCurrentPeers()) {
        if (!voter.getId().equals(division.getId())) {
          requestVote(voter.getId());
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
      Futures.logFailure(
          PeerClient.call(
                  RaftTransport.channels(division.getRaftServer(), voter).heartbeats(),
                  RaftServerProtocolServiceGrpc.getRequestVoteMethod(),
                  request,
                  3 * timeoutNanos)
              .exceptionally(failure -> RequestVoteReplyProto.getDefaultInstance())
              .thenAccept(
                  reply -> count(voter, reply.getServerReply().getSuccess(), reply.getTerm())));
      VoteLogger.logSent(request);
    }

    private void count(RaftPeerId voter, boolean granted, long voterTerm) {
      try {
        if (poll(voter, granted, voterTerm) && preVote) {
          campaignIf(term, this::isCurrent);
        }
      } catch (RuntimeException e) {
        fail(e);
      }
    }

    /**
     * Disregards the old half of a joint configuration, whose removed member may be gone. The
     * halves differ by one voter, so their majorities overlap (section 4.1).
     */
    private boolean hasMajority(boolean countPending) {
      return DivisionLeadership.majority(
          configuration.getCurrentPeers(), peer -> votes.getOrDefault(peer, countPending));
    }

    /** Returns whether the round is won. */
    private boolean poll(RaftPeerId voter, boolean granted, long voterTerm) {
      synchronized (division) {
        if (!isCurrent()) {
          return false;
        }
        if (voterTerm > term) {
          setHardState(voterTerm, null);
          return false;
        }
        votes.put(voter.toString(), granted);
        boolean won = hasMajority(false);
        if (!preVote && won) {
          control.becomeLeader();
        } else if (!preVote && !hasMajority(true)) {
          timer.retry();
        }
        return won;
      }
    }
  }
}
