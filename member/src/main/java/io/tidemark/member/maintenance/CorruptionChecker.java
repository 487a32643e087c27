package io.tidemark.member.maintenance;

import io.tidemark.api.peerpb.PeerHashKvRequest;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.member.config.BackgroundTasksConfig;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the members' KV hashes at one revision and compact revision, like etcd's {@code
 * corruptionChecker}. The leader runs the check after each compaction and, if configured,
 * periodically.
 *
 * <p>A CORRUPT alarm is raised for each member whose hash differs from the majority's, or for the
 * whole cluster if no majority agrees. A compaction during a check silently aborts it; the next
 * check covers the new compact revision.
 *
 * <p>See also etcd's {@code CompactHashCheck}.
 */
final class CorruptionChecker {
  /** The shortest interval between calls to {@link #tick}. */
  static final Duration TICK = Duration.ofMillis(200);

  /** The alarm's member ID when the corrupt member cannot be identified, as in etcd. */
  private static final long ALL_MEMBERS = 0;

  private static final Logger LOG = LoggerFactory.getLogger(CorruptionChecker.class);

  private final String member;
  private final BackgroundTasksConfig config;
  private final HashCheckContext context;
  private final LongSupplier nanoClock;
  private boolean checkInProgress;
  private long lastCheckedCompactRevision = -1;
  private long lastCompactCheckNanos;
  private long lastPeriodicCheckNanos;

  CorruptionChecker(
      String member,
      BackgroundTasksConfig config,
      HashCheckContext context,
      LongSupplier nanoClock) {
    this.member = member;
    this.config = config;
    this.context = context;
    this.nanoClock = nanoClock;
    this.lastCompactCheckNanos = nanoClock.getAsLong();
    this.lastPeriodicCheckNanos = lastCompactCheckNanos;
  }

  /** Starts a check if one is due and this member is the leader. */
  void tick() {
    if (checkInProgress || !context.isLeader()) {
      return;
    }
    long now = nanoClock.getAsLong();
    boolean periodicDue = isDue(config.corruptCheckInterval(), now, lastPeriodicCheckNanos);
    boolean compactCheckDue = isDue(config.compactHashCheckInterval(), now, lastCompactCheckNanos);
    if (!periodicDue && !compactCheckDue) {
      return;
    }
    lastCompactCheckNanos = compactCheckDue ? now : lastCompactCheckNanos;
    lastPeriodicCheckNanos = periodicDue ? now : lastPeriodicCheckNanos;
    PeerHashKvRequest request = context.currentRequest();
    List<Long> members = context.memberIds();
    if (members.size() > 1
        && (periodicDue || request.getCompactRevision() > lastCheckedCompactRevision)) {
      startCheck(request, members);
    }
  }

  /** Returns when {@link #tick} is next needed, or empty if not before a change of leader. */
  Optional<Duration> untilNextTick() {
    long now = nanoClock.getAsLong();
    return Stream.concat(
            untilDue(config.corruptCheckInterval(), now, lastPeriodicCheckNanos),
            untilDue(config.compactHashCheckInterval(), now, lastCompactCheckNanos))
        .min(Comparator.naturalOrder())
        .filter(delay -> context.isLeader())
        .map(delay -> delay.compareTo(TICK) < 0 ? TICK : delay);
  }

  private static Stream<Duration> untilDue(Duration period, long now, long last) {
    return period.isZero() ? Stream.of() : Stream.of(period.minusNanos(now - last));
  }

  private static boolean isDue(Duration period, long now, long last) {
    return !period.isZero() && now - last >= period.toNanos();
  }

  private void startCheck(PeerHashKvRequest request, List<Long> members) {
    checkInProgress = true;
    Futures.logFailure(
        HashCheckRound.run(request, members, context, context::isLeader)
            .thenAccept(hashes -> {
              checkInProgress = false;
              evaluate(request, members.size(), hashes);
            }));
  }

  private void evaluate(PeerHashKvRequest request, int members, Map<Long, Integer> hashes) {
    List<Long> corruptIds = findCorrupt(hashes, members);
    for (long corrupt : corruptIds) {
      LOG.atError()
          .addKeyValue("name", member)
          .addKeyValue("revision", request.getRevision())
          .addKeyValue("compact-revision", request.getCompactRevision())
          .addKeyValue("hashes", hex(hashes))
          .addKeyValue("corrupt-member-id", Long.toHexString(corrupt))
          .log("found different hash values from remote peer");
      context.raiseCorruptAlarm(corrupt);
    }
    if (corruptIds.isEmpty() && hashes.size() == members) {
      LOG.atInfo()
          .addKeyValue("name", member)
          .addKeyValue("number-of-peers-checked", members - 1)
          .addKeyValue("revision", request.getRevision())
          .addKeyValue("compact-revision", request.getCompactRevision())
          .log("successfully checked hash on whole cluster");
      if (request.getCompactRevision() > lastCheckedCompactRevision) {
        LOG.atInfo().addKeyValue("name", member).log("finished compaction hash check");
      }
      lastCheckedCompactRevision = request.getCompactRevision();
    }
  }

  /**
   * Returns the members that disagree with the majority in ascending order, or {@link #ALL_MEMBERS}
   * if the hashes differ and no majority agrees.
   *
   * @param hashes the hashes that were received, by member ID
   * @param members the cluster size
   */
  static List<Long> findCorrupt(Map<Long, Integer> hashes, int members) {
    Set<Integer> distinct = Set.copyOf(hashes.values());
    for (int hash : distinct) {
      if (Collections.frequency(hashes.values(), hash) > members / 2) {
        return hashes.keySet().stream()
            .filter(id -> !Objects.equals(hashes.get(id), hash))
            .sorted()
            .toList();
      }
    }
    return distinct.size() > 1 ? List.of(ALL_MEMBERS) : List.of();
  }

  /**
   * Compares this member's hash with those of its peers once. Works on followers too.
   *
   * @return the IDs of the members whose hash differs; members that cannot be compared are omitted
   */
  static CompletableFuture<List<Long>> findMismatches(HashCheckContext context) {
    return HashCheckRound.run(context.currentRequest(), context.memberIds(), context, () -> true)
        .thenApply(hashes ->
            hashes.entrySet().stream()
                .filter(other ->
                    hashes.containsKey(context.localMemberId())
                        && !other.getValue().equals(hashes.get(context.localMemberId())))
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
