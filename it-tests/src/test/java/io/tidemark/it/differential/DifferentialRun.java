package io.tidemark.it.differential;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.api.etcdserverpb.LeaseLeasesRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.TxnRequest;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** One seeded run, and what it found. */
final class DifferentialRun {
  /** Flags of both clusters: small limits, so that random requests meet them. */
  static final int TXN_OPS_MAX = 8;

  static final int REQUEST_BYTES_MAX = 16 * 1024;

  /** Later differences mostly follow from earlier ones. */
  private static final int SHOWN_MAX = 10;

  private static final int ALARM_EVERY = 1000;
  private static final int ALARM_LASTS = 50;

  private final ClusterPair pair;
  private final AlarmSetter alarms;
  private final GeneratorState world;
  private final RandomKvRequests kv;
  private final RandomTxnRequests txns;
  private final RandomLeaseRequests leases;
  private final FieldCoverage fields =
      new FieldCoverage(
          List.of(
              RangeRequest.getDescriptor(),
              PutRequest.getDescriptor(),
              DeleteRangeRequest.getDescriptor(),
              TxnRequest.getDescriptor(),
              CompactionRequest.getDescriptor(),
              LeaseGrantRequest.getDescriptor(),
              LeaseRevokeRequest.getDescriptor(),
              LeaseKeepAliveRequest.getDescriptor(),
              LeaseTimeToLiveRequest.getDescriptor(),
              LeaseLeasesRequest.getDescriptor()));
  private final Map<String, Integer> errors = new TreeMap<>();
  private final Map<KnownDifference, Integer> allowed = new EnumMap<>(KnownDifference.class);
  private final List<String> differences = new ArrayList<>();
  private int asked;

  /** Raises and takes back an alarm in both clusters. */
  interface AlarmSetter {
    void set(AlarmAction action, AlarmType type);
  }

  DifferentialRun(ClusterPair pair, AlarmSetter alarms, long seed) {
    this.pair = pair;
    this.alarms = alarms;
    this.world = new GeneratorState(seed);
    this.kv = new RandomKvRequests(world);
    this.txns = new RandomTxnRequests(world, kv);
    this.leases = new RandomLeaseRequests(world);
  }

  /** Asks so much; stops early after some differences. */
  void ask(int requests) {
    for (int i = 1; i <= requests && differences.size() < SHOWN_MAX; i++) {
      if (i % ALARM_EVERY == 0) {
        underAlarm((i / ALARM_EVERY) % 2 == 0 ? AlarmType.CORRUPT : AlarmType.NOSPACE);
      }
      if (world.percent(1)) {
        passingLease();
      }
      compare(next());
    }
  }

  private void underAlarm(AlarmType type) {
    alarms.set(AlarmAction.ACTIVATE, type);
    for (int i = 0; i < ALARM_LASTS; i++) {
      compare(next());
    }
    alarms.set(AlarmAction.DEACTIVATE, type);
  }

  /**
   * Leases that end by themselves, or whose id the cluster chooses, are gone before the next
   * request.
   */
  private void passingLease() {
    boolean chosen = world.percent(50);
    LeaseGrantRequest grant =
        LeaseGrantRequest.newBuilder()
            .setID(chosen ? 0 : 1 + world.below(5))
            .setTTL(world.below(7) - 3L)
            .build();
    ClusterPair.ResponsePair replies =
        compare(new DifferentialRequest(DifferentialRpc.LEASE_GRANT, grant));
    if (replies.etcd().isOk() && replies.ours().isOk()) {
      pair.revoke(replies);
    }
  }

  /** Reads the whole key space at every revision that can be read, at most so many. */
  void readAll(int revisions) {
    long newest = world.current();
    long oldest = Math.max(Math.max(1, world.compacted()), newest - revisions);
    for (long revision = oldest; revision <= newest; revision++) {
      RangeRequest all =
          RangeRequest.newBuilder()
              .setKey(GeneratorState.OPEN_END)
              .setRangeEnd(GeneratorState.OPEN_END)
              .setRevision(revision)
              .build();
      compare(new DifferentialRequest(DifferentialRpc.RANGE, all));
    }
  }

  private DifferentialRequest next() {
    int draw = world.below(1000);
    if (draw < 250) {
      return new DifferentialRequest(DifferentialRpc.RANGE, kv.range());
    }
    if (draw < 450) {
      return new DifferentialRequest(DifferentialRpc.PUT, kv.put());
    }
    if (draw < 550) {
      return new DifferentialRequest(DifferentialRpc.DELETE_RANGE, kv.deleteRange());
    }
    if (draw < 840) {
      return new DifferentialRequest(DifferentialRpc.TXN, txns.txn());
    }
    if (draw < 870) {
      return new DifferentialRequest(DifferentialRpc.COMPACT, kv.compact());
    }
    if (draw < 874) {
      return new DifferentialRequest(DifferentialRpc.RANGE, kv.strangelyOrdered());
    }
    return draw < 878 ? new DifferentialRequest(DifferentialRpc.PUT, kv.tooLarge()) : leases.any();
  }

  @CanIgnoreReturnValue
  private ClusterPair.ResponsePair compare(DifferentialRequest ask) {
    asked++;
    fields.add(ask.request());
    ClusterPair.ResponsePair replies = pair.ask(ask, world.below(pair.size()));
    world.learn(ask, replies.etcd());
    if (!replies.ours().isOk()) {
      errors.merge(replies.ours().code() + " " + replies.ours().text(), 1, Integer::sum);
    }
    if (replies.agree(ask)) {
      return replies;
    }
    Optional<KnownDifference> allowance = KnownDifference.of(ask, replies.etcd(), replies.ours());
    if (allowance.isPresent()) {
      allowed.merge(allowance.get(), 1, Integer::sum);
    } else {
      differences.add(
          "request %d, revision %d, compacted %d: %s%n  etcd %s%n  ours %s"
              .formatted(
                  asked,
                  world.current(),
                  world.compacted(),
                  ask,
                  replies.etcd().shown(ask.call()),
                  replies.ours().shown(ask.call())));
    }
    return replies;
  }

  /** The newest revision of both. */
  long revision() {
    return world.current();
  }

  /** What differs without an allowance. */
  List<String> differences() {
    return List.copyOf(differences);
  }

  /** Fields that requests used less often than this. */
  List<String> rareFields(int least) {
    return fields.rarerThan(least);
  }

  /** Of these errors, those seen less often than this. */
  List<String> rareErrors(List<EtcdError> expected, int least) {
    return expected.stream()
        .filter(error -> errors.getOrDefault(text(error), 0) < least)
        .map(error -> error + "=" + errors.getOrDefault(text(error), 0))
        .toList();
  }

  private static String text(EtcdError error) {
    return Status.fromCodeValue(error.code()).getCode() + " " + error.message();
  }

  /** Everything counted, for the log. */
  String report() {
    StringBuilder report = new StringBuilder();
    report.append(asked).append(" requests, revision ").append(world.current()).append('\n');
    new TreeMap<>(fields.byField())
        .forEach(
            (field, count) ->
                report.append("  field   ").append(count).append(' ').append(field).append('\n'));
    errors.forEach(
        (error, count) ->
            report.append("  error   ").append(count).append(' ').append(error).append('\n'));
    for (KnownDifference allowance : KnownDifference.values()) {
      report
          .append("  allowed ")
          .append(allowed.getOrDefault(allowance, 0))
          .append(' ')
          .append(allowance)
          .append('\n');
    }
    differences.forEach(difference -> report.append("  differs ").append(difference).append('\n'));
    return report.toString();
  }
}
