package io.tidemark.raftcore.node;

import io.tidemark.raftcore.ratis.RatisNode;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Logs changes of this member's role, term and leader with the messages of etcd's Raft library, and
 * counts leader changes.
 *
 * <p>Ratis reports only some of these changes, so the state is sampled on each Ratis event and each
 * tick. A role that lasts less than a tick may be missed; vote requests and votes are logged
 * regardless. Confined to the timer thread, except for {@link #leaderChanges}.
 */
final class ElectionLogger {
  private static final Logger LOG = LoggerFactory.getLogger(ElectionLogger.class);

  private enum Role {
    FOLLOWER,
    PRE_CANDIDATE,
    CANDIDATE,
    LEADER
  }

  private final String self;
  private final AtomicLong leaderChanges = new AtomicLong();
  private @Nullable Role role;
  private long term;
  private @Nullable String leader;

  ElectionLogger(String self) {
    this.self = self;
  }

  /** Logs what has changed since the last call. */
  void sample(RatisNode node) {
    long newTerm = node.term();
    boolean campaigning = node.isCandidate();
    String newLeader = campaigning ? null : node.leader();
    if (node.term() != newTerm || !node.isRunning()) {
      return; // the term changed while reading, or Ratis is not running
    }
    if (self.equals(newLeader)) {
      logRole(Role.LEADER, newTerm);
    } else if (campaigning) {
      // Only a real candidate increments the term.
      logRole(
          newTerm == term && role != Role.CANDIDATE ? Role.PRE_CANDIDATE : Role.CANDIDATE, newTerm);
    } else {
      logRole(Role.FOLLOWER, newTerm);
    }
    logLeader(newLeader, newTerm);
    term = newTerm;
  }

  /** Returns the number of leaders seen since startup, including the first. Thread-safe. */
  long leaderChanges() {
    return leaderChanges.get();
  }

  private void logRole(Role newRole, long newTerm) {
    if (newRole == role && newTerm == term) {
      return;
    }
    if (newRole != Role.FOLLOWER && role != Role.PRE_CANDIDATE && role != Role.CANDIDATE) {
      long from = newRole == Role.PRE_CANDIDATE ? newTerm : newTerm - 1;
      logEvent(from).log("{} is starting a new election at term {}", self, from);
    }
    role = newRole;
    logEvent(newTerm)
        .log(
            "{} became {} at term {}",
            self,
            newRole.name().toLowerCase(Locale.ROOT).replace('_', '-'),
            newTerm);
  }

  private void logLeader(@Nullable String newLeader, long newTerm) {
    if (newLeader == null) {
      if (leader != null) {
        logEvent(newTerm).log("raft.node: {} lost leader {} at term {}", self, leader, newTerm);
      }
    } else if (!newLeader.equals(leader) || newTerm != term) {
      leaderChanges.incrementAndGet();
      LoggingEventBuilder event = logEvent(newTerm).addKeyValue("leader-member-id", newLeader);
      if (leader != null && !leader.equals(newLeader)) {
        event.log(
            "raft.node: {} changed leader from {} to {} at term {}",
            self,
            leader,
            newLeader,
            newTerm);
      } else {
        event.log("raft.node: {} elected leader {} at term {}", self, newLeader, newTerm);
      }
    }
    leader = newLeader;
  }

  private LoggingEventBuilder logEvent(long atTerm) {
    return LOG.atInfo().addKeyValue("local-member-id", self).addKeyValue("term", atTerm);
  }
}
