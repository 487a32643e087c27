package io.tidemark.raftcore.corruption;

import io.tidemark.raftcore.concurrent.Futures;
import io.tidemark.raftcore.config.BackgroundTasksConfig;
import io.tidemark.raftcore.peer.PeerHashKvRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the leader compare what the members hold, at one revision and under one compact revision:
 * after each compaction, and now and then if that was asked for. Whose data differs from the
 * majority's gets the alarm of corruption, as in etcd; without a majority it is everybody's.
 *
 * <p>A compaction in the middle of a comparison ends it without a word; the next one follows.
 */
public final class CorruptionChecker {
  /** Nothing hangs on the tick but when a comparison begins. */
  public static final Duration TICK = Duration.ofMillis(200);

  private static final Logger LOG = LoggerFactory.getLogger(CorruptionChecker.class);

  private final String member;
  private final BackgroundTasksConfig settings;
  private final HashCheckContext ways;
  private final LongSupplier nanos;
  private boolean busy;
  private long comparedCompaction = -1;
  private long lastAfterCompaction;
  private long lastAtAll;

  public CorruptionChecker(
      String member, BackgroundTasksConfig settings, HashCheckContext ways, LongSupplier nanos) {
    this.member = member;
    this.settings = settings;
    this.ways = ways;
    this.nanos = nanos;
    this.lastAfterCompaction = nanos.getAsLong();
    this.lastAtAll = lastAfterCompaction;
  }

  /** Looks whether a comparison is due. */
  public void tick() {
    if (busy || !ways.leads()) {
      return;
    }
    long now = nanos.getAsLong();
    boolean any = isOver(settings.comparePeriod(), now, lastAtAll);
    boolean compaction = isOver(settings.compareAfterCompaction(), now, lastAfterCompaction);
    if (!any && !compaction) {
      return;
    }
    lastAfterCompaction = compaction ? now : lastAfterCompaction;
    lastAtAll = any ? now : lastAtAll;
    PeerHashKvRequest question = ways.now();
    List<Long> members = ways.members();
    if (members.size() > 1 && (any || question.compactRevision() > comparedCompaction)) {
      compare(question, members);
    }
  }

  private static boolean isOver(Duration period, long now, long last) {
    return !period.isZero() && now - last >= period.toNanos();
  }

  private void compare(PeerHashKvRequest question, List<Long> members) {
    busy = true;
    Futures.logFailure(
        HashCheckRound.ask(question, members, ways, ways::leads)
            .thenAccept(
                hashes -> {
                  busy = false;
                  judge(question, members.size(), hashes);
                }));
  }

  private void judge(PeerHashKvRequest question, int members, Map<Long, Integer> hashes) {
    HashCheckResult verdict = HashCheckResult.of(hashes, members);
    for (long corrupt : verdict.corrupt()) {
      LOG.atError()
          .addKeyValue("name", member)
          .addKeyValue("revision", question.revision())
          .addKeyValue("compact-revision", question.compactRevision())
          .addKeyValue("hashes", hex(hashes))
          .addKeyValue("corrupt-member-id", Long.toHexString(corrupt))
          .log("found different hash values from remote peer");
      ways.alarm(corrupt);
    }
    if (verdict.corrupt().isEmpty() && hashes.size() == members) {
      LOG.atInfo()
          .addKeyValue("name", member)
          .addKeyValue("number-of-peers-checked", members - 1)
          .addKeyValue("revision", question.revision())
          .addKeyValue("compact-revision", question.compactRevision())
          .log("successfully checked hash on whole cluster");
      if (question.compactRevision() > comparedCompaction) {
        LOG.atInfo().addKeyValue("name", member).log("finished compaction hash check");
      }
      comparedCompaction = question.compactRevision();
    }
  }

  /**
   * Compares this member with the others, once, whoever leads.
   *
   * @return the members that hold something else; those that can't be compared are left out
   */
  public static CompletableFuture<List<Long>> differing(HashCheckContext ways) {
    return HashCheckRound.ask(ways.now(), ways.members(), ways, () -> true)
        .thenApply(
            hashes ->
                hashes.entrySet().stream()
                    .filter(
                        other ->
                            hashes.containsKey(ways.self())
                                && !other.getValue().equals(hashes.get(ways.self())))
                    .map(Map.Entry::getKey)
                    .toList());
  }

  private static List<String> hex(Map<Long, Integer> hashes) {
    return hashes.entrySet().stream()
        .map(
            entry -> Long.toHexString(entry.getKey()) + "=" + Integer.toHexString(entry.getValue()))
        .toList();
  }
}
