package io.tidemark.it.differential;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchCreateRequest.FilterType;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * Makes the same writes on any cluster, and records the responses that prompt readers receive.
 * Nothing else may write to the cluster meanwhile. Methods block.
 */
final class WatchResponseScenario {
  private static final int ROUNDS = 10;
  private static final int PROGRESS_REQUESTS = 200;
  private static final long LEASE_ID = 0x7761746368L;

  /**
   * etcd merges revisions once 128 responses wait for a stream. A round stays below that, with all
   * its writes and watchers.
   */
  private static final int BURST = 30;

  private static final List<WatchCreateRequest> WATCHERS =
      List.of(
          WatchProbe.request("watch/", "watch0", 0).build(),
          WatchProbe.request("watch/a", "", 0).setPrevKv(true).build(),
          WatchProbe.request("watch/", "watch0", 0).addFilters(FilterType.NOPUT).build());

  /** A response with events, without the fields that identify the cluster. */
  record Delivery(long watchId, long headerRevision, List<Event> events) {}

  private WatchResponseScenario() {}

  /** Returns the responses of one stream on each member, ordered by watcher and then by arrival. */
  static List<List<Delivery>> deliveries(List<MemberClient> members) {
    List<WatchProbe> streams = members.stream().map(WatchResponseScenario::open).toList();
    try {
      for (int round = 0; round < ROUNDS; round++) {
        long last = writeRound(members.get(round % members.size()));
        for (WatchProbe stream : streams) {
          for (int id = 0; id < WATCHERS.size(); id++) {
            stream.awaitRevision(id, last);
          }
        }
      }
      return streams.stream().map(WatchResponseScenario::received).toList();
    } finally {
      streams.forEach(WatchProbe::close);
    }
  }

  /**
   * Asserts that each progress request gets a response that covers the put acknowledged before it.
   */
  static void assertProgressCoversPuts(MemberClient member) {
    List<String> stale = new ArrayList<>();
    try (WatchProbe stream = open(member)) {
      for (int i = 0; i < PROGRESS_REQUESTS; i++) {
        List<ListenableFuture<PutResponse>> puts =
            burst(member, i % 2 == 0 ? "watch/a" : "unwatched", 4);
        long acknowledged =
            Objects.requireNonNull(Futures.getUnchecked(puts.get(0))).getHeader().getRevision();
        stream.requestProgress();
        long reported = awaitProgress(stream, i).getHeader().getRevision();
        if (reported < acknowledged) {
          stale.add(reported + " after the put of " + acknowledged);
        }
        puts.forEach(Futures::getUnchecked);
      }
    }
    assertEquals(List.of(), stale, "stale progress notifications");
  }

  private static WatchResponse awaitProgress(WatchProbe stream, int n) {
    return stream.awaitState(
        "progress notification " + n,
        all ->
            all.stream().filter(each -> each.getWatchId() == -1).skip(n).findFirst().orElse(null),
        WatchProbe.DEFAULT_TIMEOUT);
  }

  private static WatchProbe open(MemberClient member) {
    // The linearizable read makes the watchers start after all earlier writes.
    member.get("watch/").orThrow();
    WatchProbe stream = member.watch();
    WATCHERS.forEach(stream::create);
    stream.awaitCreated(WATCHERS.size() - 1);
    return stream;
  }

  /** Returns the revision of the round's last write, which has an event for every watcher. */
  private static long writeRound(MemberClient member) {
    var unusedGrant =
        member
            .lease()
            .leaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE_ID).setTTL(600).build());
    member.put("watch/b", "single").orThrow();
    member.put("watch/c", "single").orThrow();
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    txn.addSuccessBuilder().getRequestDeleteRangeBuilder().setKey(copyFromUtf8("watch/b"));
    for (String key : List.of("watch/d", "unwatched", "watch/a")) {
      txn.addSuccessBuilder().getRequestPutBuilder().setKey(copyFromUtf8(key)).setLease(LEASE_ID);
    }
    member.txn(txn.build()).orThrow();
    var unusedRevoke =
        member.lease().leaseRevoke(LeaseRevokeRequest.newBuilder().setID(LEASE_ID).build());
    burst(member, "watch/a", BURST).forEach(Futures::getUnchecked);
    DeleteRangeRequest all =
        DeleteRangeRequest.newBuilder()
            .setKey(copyFromUtf8("watch/"))
            .setRangeEnd(copyFromUtf8("watch0"))
            .build();
    return member.delete(all).orThrow().getHeader().getRevision();
  }

  /** Starts concurrent puts. They are identical, so that their order does not affect the events. */
  private static List<ListenableFuture<PutResponse>> burst(
      MemberClient member, String key, int count) {
    KVGrpc.KVFutureStub kv =
        KVGrpc.newFutureStub(member.channel()).withDeadlineAfter(WatchProbe.DEFAULT_TIMEOUT);
    PutRequest put = PutRequest.newBuilder().setKey(copyFromUtf8(key)).build();
    return Stream.generate(() -> kv.put(put)).limit(count).toList();
  }

  private static List<Delivery> received(WatchProbe stream) {
    return stream.responses().stream()
        .filter(response -> !response.getCreated())
        .map(r -> new Delivery(r.getWatchId(), r.getHeader().getRevision(), r.getEventsList()))
        .sorted(Comparator.comparingLong(Delivery::watchId))
        .toList();
  }
}
