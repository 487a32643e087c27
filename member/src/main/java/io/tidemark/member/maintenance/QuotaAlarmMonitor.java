package io.tidemark.member.maintenance;

import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.tidemarkpb.MemberStatus;
import io.tidemark.api.tidemarkpb.MemberView;
import io.tidemark.statemachine.cluster.ActiveAlarms;
import io.tidemark.statemachine.command.Command;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * On the leader, disarms the NOSPACE alarms that the quota has raised, once every member is clearly
 * below its quota. An alarm that a client has activated stays. Confined to the executor.
 *
 * <p>All members store the same data, so one that does not respond is judged by the size of the
 * others and by its last known quota. It does not keep the cluster from writing.
 */
final class QuotaAlarmMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(QuotaAlarmMonitor.class);

  /** Leaves room for writes, so that the alarm does not come and go with each of them. */
  private static final double MAX_USED_FRACTION = 0.85;

  private final Supplier<ActiveAlarms> alarms;
  private final Supplier<CompletableFuture<List<MemberView>>> clusterStatus;
  private final Function<Command, CompletableFuture<?>> propose;
  private final Executor executor;
  private final Map<Long, Long> quotas = new HashMap<>();
  private CompletableFuture<?> check = CompletableFuture.completedFuture(null);

  QuotaAlarmMonitor(
      Supplier<ActiveAlarms> alarms,
      Supplier<CompletableFuture<List<MemberView>>> clusterStatus,
      Function<Command, CompletableFuture<?>> propose,
      Executor executor) {
    this.alarms = alarms;
    this.clusterStatus = clusterStatus;
    this.propose = propose;
    this.executor = executor;
  }

  /** Starts a check unless one is in flight, and returns false if there is no such alarm. */
  boolean tick() {
    List<AlarmMember> raised = raised();
    if (!raised.isEmpty() && check.isDone()) {
      check = clusterStatus.get().thenComposeAsync(this::disarmIfBelowQuota, executor);
    }
    return !raised.isEmpty();
  }

  private List<AlarmMember> raised() {
    return alarms.get().raised().stream().filter(a -> a.getAlarm() == AlarmType.NOSPACE).toList();
  }

  private CompletableFuture<Void> disarmIfBelowQuota(List<MemberView> members) {
    Map<Long, Long> known = Map.copyOf(quotas);
    quotas.clear();
    long size = -1;
    for (MemberView member : members) {
      long id = member.getMember().getID();
      if (!member.getIsReadReplica()) {
        boolean responded = member.hasStatus();
        quotas.put(
            id, responded ? member.getStatus().getQuotaBytes() : known.getOrDefault(id, -1L));
        size = Math.max(size, responded ? member.getStatus().getDbSizeInUse() : -1);
      }
    }
    long quota = quotas.values().stream().filter(q -> q >= 0).reduce(Long.MAX_VALUE, Math::min);
    if (size < 0
        || size > quota * MAX_USED_FRACTION
        || members.stream().anyMatch(this::wouldRaiseAgain)) {
      return CompletableFuture.completedFuture(null);
    }
    LOG.atInfo()
        .addKeyValue("db-size-bytes", size)
        .addKeyValue("quota-size-bytes", quota)
        .log("all members are below their quota again; disarming alarm");
    return CompletableFuture.allOf(
        raised().stream().map(this::disarm).toArray(CompletableFuture<?>[]::new));
  }

  /** A large write can exceed the quota of a store that is well below it. */
  private boolean wouldRaiseAgain(MemberView member) {
    MemberStatus status = member.getStatus();
    return status.getRejectedWriteBytes() > 0
        && status.getDbSizeInUse() + status.getRejectedWriteBytes() >= status.getQuotaBytes()
        && raised().stream().anyMatch(alarm -> alarm.getMemberID() == member.getMember().getID());
  }

  private CompletableFuture<?> disarm(AlarmMember alarm) {
    return propose.apply(
        Command.of(m ->
            m.setAlarm(
                AlarmRequest.newBuilder()
                    .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                    .setAlarm(AlarmType.NOSPACE)
                    .setMemberID(alarm.getMemberID())
                    .build())));
  }
}
