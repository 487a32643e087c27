package io.tidemark.raftcore.ratis.election;

import io.tidemark.raftcore.PeerIds;
import io.tidemark.raftcore.election.Action;
import io.tidemark.raftcore.election.Election.Role;
import io.tidemark.raftcore.election.VoteRequest;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Logs elections with the messages of etcd's Raft library, and adds the names of the members. Also
 * counts leader changes. Thread-safe.
 */
public final class ElectionLogger {
  private static final Logger LOG = LoggerFactory.getLogger(ElectionLogger.class);

  private final String self;
  private final Supplier<@Nullable String> currentLeader;
  private final UnaryOperator<String> names;
  private final AtomicLong leaderChanges = new AtomicLong();
  private @Nullable Role role;
  private long term;
  private @Nullable String leader;

  /** Creates the logger of one member. All IDs are peer IDs. */
  public ElectionLogger(
      String self, Supplier<@Nullable String> currentLeader, UnaryOperator<String> names) {
    this.self = self;
    this.currentLeader = currentLeader;
    this.names = names;
  }

  /** Returns the number of leaders seen since startup, including the first. */
  public long leaderChanges() {
    return leaderChanges.get();
  }

  /** Logs what has changed since the last call. */
  synchronized void logChanges(LongSupplier currentTerm, Supplier<Role> currentRole) {
    long newTerm = currentTerm.getAsLong();
    Role newRole = currentRole.get();
    String newLeader = currentLeader.get();
    if (currentTerm.getAsLong() != newTerm) {
      return; // a new leader's first message has arrived meanwhile
    }
    if (leader != null && newLeader == null) {
      about("leader-member", leader, term)
          .log("raft.node: {} lost leader {} at term {}", self, leader, term);
    }
    if (newRole != role || newTerm != term) {
      logRole(newRole, newTerm);
    }
    if (newLeader != null && (!newLeader.equals(leader) || newTerm != term)) {
      leaderChanges.incrementAndGet();
      LoggingEventBuilder event = about("leader-member", newLeader, newTerm);
      if (leader == null || leader.equals(newLeader)) {
        event.log("raft.node: {} elected leader {} at term {}", self, newLeader, newTerm);
      } else {
        event.log(
            "raft.node: {} changed leader from {} to {} at term {}",
            self,
            leader,
            newLeader,
            newTerm);
      }
    }
    role = newRole;
    term = newTerm;
    leader = newLeader;
  }

  private void logRole(Role newRole, long newTerm) {
    boolean campaigns = newRole == Role.PRE_CANDIDATE || newRole == Role.CANDIDATE;
    if (campaigns && role != Role.PRE_CANDIDATE) {
      long from = newRole == Role.PRE_CANDIDATE ? newTerm : newTerm - 1;
      at(from).log("{} is starting a new election at term {}", self, from);
    }
    String name = newRole.name().toLowerCase(Locale.ROOT).replace('_', '-');
    at(newTerm).log("{} became {} at term {}", self, name, newTerm);
  }

  void logRefusal(long leaderId) {
    LOG.atWarn()
        .addKeyValue("local-member-id", self)
        .addKeyValue("leader-member-id", PeerIds.of(leaderId))
        .addKeyValue("leader-member-name", names.apply(PeerIds.of(leaderId)))
        .log("the leader has closed its connections and refuses new ones");
  }

  void logSent(VoteRequest request, long voter) {
    about("remote-peer", PeerIds.of(voter), request.term())
        .log(
            "{} [logterm: {}, index: {}] sent {} request to {} at term {}",
            self,
            request.lastEntry().term(),
            request.lastEntry().index(),
            request.preVote() ? "MsgPreVote" : "MsgVote",
            PeerIds.of(voter),
            request.term());
  }

  void logVote(VoteRequest request, Action.Respond response) {
    about("remote-peer", PeerIds.of(request.candidate()), response.term())
        .log(
            response.granted()
                ? "{} cast {} for {} [logterm: {}, index: {}] at term {}"
                : "{} rejected {} from {} [logterm: {}, index: {}] at term {}",
            self,
            request.preVote() ? "MsgPreVote" : "MsgVote",
            PeerIds.of(request.candidate()),
            request.lastEntry().term(),
            request.lastEntry().index(),
            response.term());
  }

  private LoggingEventBuilder about(String field, String member, long atTerm) {
    return at(atTerm)
        .addKeyValue(field + "-id", member)
        .addKeyValue(field + "-name", names.apply(member));
  }

  private LoggingEventBuilder at(long atTerm) {
    return LOG.atInfo()
        .addKeyValue("local-member-id", self)
        .addKeyValue("local-member-name", names.apply(self))
        .addKeyValue("term", atTerm);
  }
}
