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

/**
 * Generates requests from a seed, sends them to both clusters, and records differences and
 * coverage.
 */
final class DifferentialRun {
  /** The limits of both clusters are small, so that random requests sometimes exceed them. */
  static final int MAX_TXN_OPS = 8;

  static final int MAX_REQUEST_BYTES = 16 * 1024;

  /**
   * The run stops at this many differences, because later ones are usually caused by earlier ones.
   */
  private static final int MAX_REPORTED_DIFFERENCES = 10;

  private static final int REQUESTS_BETWEEN_ALARMS = 1000;
  private static final int REQUESTS_PER_ALARM = 50;

  private final ClusterPair clusterPair;
  private final AlarmSetter alarmSetter;
  private final GeneratorState state;
  private final RandomKvRequests kv;
  private final RandomTxnRequests txns;
  private final RandomLeaseRequests leases;
  private final FieldCoverage fieldCoverage =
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
  private final Map<String, Integer> errorCounts = new TreeMap<>();
  private final Map<KnownDifference, Integer> knownDifferenceCounts =
      new EnumMap<>(KnownDifference.class);
  private final List<String> differences = new ArrayList<>();
  private int requestCount;

  /** Activates or deactivates an alarm in both clusters. */
  interface AlarmSetter {
    void set(AlarmAction action, AlarmType type);
  }

  DifferentialRun(ClusterPair clusterPair, AlarmSetter alarmSetter, long seed) {
    this.clusterPair = clusterPair;
    this.alarmSetter = alarmSetter;
    this.state = new GeneratorState(seed);
    this.kv = new RandomKvRequests(state);
    this.txns = new RandomTxnRequests(state, kv);
    this.leases = new RandomLeaseRequests(state);
  }

  /** Sends the given number of random requests, or stops early once too many responses differ. */
  void sendRequests(int requests) {
    for (int i = 1; i <= requests && differences.size() < MAX_REPORTED_DIFFERENCES; i++) {
      if (i % REQUESTS_BETWEEN_ALARMS == 0) {
        sendUnderAlarm(
            (i / REQUESTS_BETWEEN_ALARMS) % 2 == 0 ? AlarmType.CORRUPT : AlarmType.NOSPACE);
      }
      if (state.chancePercent(1)) {
        grantAndRevokeShortLease();
      }
      compare(nextRequest());
    }
  }

  private void sendUnderAlarm(AlarmType type) {
    alarmSetter.set(AlarmAction.ACTIVATE, type);
    for (int i = 0; i < REQUESTS_PER_ALARM; i++) {
      compare(nextRequest());
    }
    alarmSetter.set(AlarmAction.DEACTIVATE, type);
  }

  /**
   * Grants a lease with a short TTL, and sometimes with a server-assigned ID. The lease is revoked
   * before the next request, because its expiry or its ID would make the clusters diverge.
   */
  private void grantAndRevokeShortLease() {
    boolean serverAssignsId = state.chancePercent(50);
    LeaseGrantRequest grant =
        LeaseGrantRequest.newBuilder()
            .setID(serverAssignsId ? 0 : 1 + state.nextInt(5))
            .setTTL(state.nextInt(7) - 3L)
            .build();
    ClusterPair.ResponsePair responses =
        compare(new DifferentialRequest(DifferentialRpc.LEASE_GRANT, grant));
    if (responses.etcd().isOk() && responses.tidemark().isOk()) {
      clusterPair.revoke(responses);
    }
  }

  /**
   * Compares the whole key space at each uncompacted revision, going back at most {@code revisions}
   * from the current one.
   */
  void compareAllRevisions(int revisions) {
    long newest = state.currentRevision();
    long oldest = Math.max(Math.max(1, state.compactRevision()), newest - revisions);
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

  private DifferentialRequest nextRequest() {
    int draw = state.nextInt(1000);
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
      return new DifferentialRequest(DifferentialRpc.RANGE, kv.rangeWithInvalidSort());
    }
    return draw < 878
        ? new DifferentialRequest(DifferentialRpc.PUT, kv.oversizedPut())
        : leases.next();
  }

  @CanIgnoreReturnValue
  private ClusterPair.ResponsePair compare(DifferentialRequest request) {
    requestCount++;
    fieldCoverage.add(request.message());
    ClusterPair.ResponsePair responses =
        clusterPair.send(request, state.nextInt(clusterPair.size()));
    state.update(request, responses.etcd());
    if (!responses.tidemark().isOk()) {
      errorCounts.merge(
          responses.tidemark().code() + " " + responses.tidemark().description(), 1, Integer::sum);
    }
    if (responses.isEquivalent(request)) {
      return responses;
    }
    Optional<KnownDifference> knownDifference =
        KnownDifference.find(request, responses.etcd(), responses.tidemark());
    if (knownDifference.isPresent()) {
      knownDifferenceCounts.merge(knownDifference.get(), 1, Integer::sum);
    } else {
      differences.add(
          "request %d, revision %d, compacted %d: %s%n  etcd     %s%n  tidemark %s"
              .formatted(
                  requestCount,
                  state.currentRevision(),
                  state.compactRevision(),
                  request,
                  responses.etcd().format(request.rpc()),
                  responses.tidemark().format(request.rpc())));
    }
    return responses;
  }

  /** Returns the current revision of both clusters. */
  long revision() {
    return state.currentRevision();
  }

  /** Returns the differences that match no {@link KnownDifference}. */
  List<String> differences() {
    return List.copyOf(differences);
  }

  /** Returns the request fields that were set fewer than {@code min} times. */
  List<String> rareFields(int min) {
    return fieldCoverage.rarerThan(min);
  }

  /** Returns the expected errors that Tidemark returned fewer than {@code min} times. */
  List<String> rareErrors(List<EtcdError> expected, int min) {
    return expected.stream()
        .filter(error -> errorCounts.getOrDefault(statusText(error), 0) < min)
        .map(error -> error + "=" + errorCounts.getOrDefault(statusText(error), 0))
        .toList();
  }

  private static String statusText(EtcdError error) {
    return Status.fromCodeValue(error.code()).getCode() + " " + error.message();
  }

  /** Returns a printable report of field coverage, errors and differences. */
  String report() {
    StringBuilder report = new StringBuilder();
    report
        .append(requestCount)
        .append(" requests, revision ")
        .append(state.currentRevision())
        .append('\n');
    new TreeMap<>(fieldCoverage.byField())
        .forEach((field, count) ->
            report.append("  field   ").append(count).append(' ').append(field).append('\n'));
    errorCounts.forEach((error, count) ->
        report.append("  error   ").append(count).append(' ').append(error).append('\n'));
    for (KnownDifference knownDifference : KnownDifference.values()) {
      report
          .append("  allowed ")
          .append(knownDifferenceCounts.getOrDefault(knownDifference, 0))
          .append(' ')
          .append(knownDifference)
          .append('\n');
    }
    differences.forEach(difference -> report.append("  differs ").append(difference).append('\n'));
    return report.toString();
  }
}
