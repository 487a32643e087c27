package io.tidemark.member.membership;

import io.tidemark.api.etcdserverpb.Member;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Logs changes to the member table with etcd's messages. It compares whole tables, so changes that
 * arrive in a snapshot are logged too. Stateless.
 *
 * @param clusterId the cluster ID
 * @param self the local member ID
 */
record MembershipLogger(long clusterId, long self) {
  private static final Logger LOG = LoggerFactory.getLogger(MembershipLogger.class);

  /** Logs the members recovered from the store at startup. */
  void logRecovered(List<Member> table) {
    table.forEach(member ->
        logEvent("recovered-remote-peer", member).log("recovered/added member from store"));
  }

  /** Logs the voters that an election needs because of a change that is not applied. */
  void logPendingVoters(Set<Long> voters) {
    LOG.atWarn()
        .addKeyValue("local-member-id", Long.toHexString(self))
        .addKeyValue("voters", voters.stream().map(Long::toHexString).sorted().toList())
        .log("a membership change is waiting for a leader; start a majority of its voters");
  }

  /** Logs the differences between two tables. */
  void logChanges(List<Member> before, List<Member> after) {
    Map<Long, Member> previous = new LinkedHashMap<>();
    before.forEach(member -> previous.put(member.getID(), member));
    for (Member member : after) {
      Member old = previous.remove(member.getID());
      if (old == null) {
        logEvent()
            .addKeyValue("added-peer-id", Long.toHexString(member.getID()))
            .addKeyValue("added-peer-peer-urls", member.getPeerURLsList())
            .addKeyValue("added-peer-is-learner", member.getIsLearner())
            .log("added member");
        continue;
      }
      if (!old.getPeerURLsList().equals(member.getPeerURLsList())) {
        logEvent("updated-remote-peer", member).log("updated member");
      }
      if (old.getIsLearner() && !member.getIsLearner()) {
        logEvent()
            .addKeyValue("promoted-member-id", Long.toHexString(member.getID()))
            .log("promote member");
      }
    }
    previous
        .values()
        .forEach(member -> logEvent("removed-remote-peer", member).log("removed member"));
  }

  private LoggingEventBuilder logEvent(String prefix, Member member) {
    return logEvent()
        .addKeyValue(prefix + "-id", Long.toHexString(member.getID()))
        .addKeyValue(prefix + "-urls", member.getPeerURLsList())
        .addKeyValue(prefix + "-is-learner", member.getIsLearner());
  }

  private LoggingEventBuilder logEvent() {
    return LOG.atInfo()
        .addKeyValue("cluster-id", Long.toHexString(clusterId))
        .addKeyValue("local-member-id", Long.toHexString(self));
  }
}
