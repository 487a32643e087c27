package io.tidemark.it.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeResponse;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.MemberProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that a member with the smallest supported heap can delete a million keys, or more data than
 * fits in its heap, in one revision.
 */
class LargeDeletionIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final long LEASE = 7;
  private static final int KEY_BYTES = 64;
  private static final ByteString PREFIX = ByteString.copyFromUtf8("k");
  private static final ByteString PREFIX_END = ByteString.copyFromUtf8("l");

  enum Deletion {
    RANGE,
    RANGE_WITH_PREV_KV,
    LEASE_REVOKE
  }

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  /**
   * Deletes 60 MB of values. With their copies, they exceed what a watch may load into memory at
   * one time.
   */
  @Tag("kv")
  @Test
  void defersDeletionAndStreamsItsEvents() throws Exception {
    deletesInOneRevision(Deletion.RANGE, 5_000, 12_000);
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({
    "RANGE, 1000000, 64",
    "LEASE_REVOKE, 1000000, 64",
    "RANGE, 600, 1100000",
    "RANGE_WITH_PREV_KV, 175000, 8",
    "RANGE_WITH_PREV_KV, 40, 1100000"
  })
  void deletesInOneRevision(Deletion deletion, int keys, int valueBytes) throws Exception {
    ProcessCluster cluster = start(keys < 100_000 ? MemberProcess.JVM_FLAGS : "");
    MemberClient client = cluster.client(0).withTimeout(TIMEOUT);
    long revision =
        load(client, deletion == Deletion.LEASE_REVOKE ? LEASE : 0, keys, valueBytes) + 1;

    WatchCreateRequest request =
        WatchCreateRequest.newBuilder()
            .setKey(PREFIX)
            .setRangeEnd(PREFIX_END)
            .setStartRevision(revision)
            .setPrevKv(true)
            .build();
    List<CompletableFuture<String>> watches = new ArrayList<>();
    watches.add(watch(client, request.toBuilder().setFragment(true).build()));
    if (keys * (valueBytes + 256L) < 100 << 20) { // what this JVM can parse as one response
      watches.add(watch(client, request));
    }

    try {
      delete(client, deletion, keys);
    } catch (StatusRuntimeException e) {
      // As in etcd, a million keys can outlast the request timeout. The outcome is checked below.
      if (keys < 300_000 || !EtcdError.TIMEOUT.message().equals(e.getStatus().getDescription())) {
        throw e;
      }
    }

    String delivered = keys + " deletions with " + (long) keys * valueBytes + " bytes";
    for (CompletableFuture<String> watch : watches) {
      assertEquals(delivered, watch.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
    }

    cluster.kill(0);
    cluster.restart(0);
    assertEquals(keys, count(client, revision - 1));
    assertEquals(0, count(client, revision));
    assertEquals(revision + 1, client.put("after", "").orThrow().getHeader().getRevision());
  }

  /**
   * The response is just below 4 MiB, which gRPC clients accept by default. As objects, its events
   * exceed what the smallest member loads.
   */
  @Tag("long")
  @ParameterizedTest
  @CsvSource({"54000, 0, false", "3, 1300000, true"})
  void watcherWithoutFragmentsGetsTheLargestResponseThatItsClientAccepts(
      int keys, int valueBytes, boolean prevKv) throws Exception {
    ProcessCluster cluster = start(MemberProcess.JVM_FLAGS + " -Xmx96m");
    MemberClient client = cluster.client(0).withTimeout(TIMEOUT);
    long revision = load(client, 0, keys, valueBytes) + 1;
    WatchCreateRequest request =
        WatchCreateRequest.newBuilder()
            .setKey(PREFIX)
            .setRangeEnd(PREFIX_END)
            .setStartRevision(revision)
            .setPrevKv(prevKv)
            .build();
    List<CompletableFuture<String>> watches =
        Stream.generate(() -> watch(client, request)).limit(4).toList();

    delete(client, Deletion.RANGE, keys);

    for (CompletableFuture<String> watch : watches) {
      assertEquals(
          keys + " deletions with " + keys * valueBytes + " bytes",
          watch.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS));
    }
    assertEquals(watches.size() * keys, cluster.metrics(0).get("etcd_debugging_mvcc_events_total"));
  }

  /** Small transactions that make the member load large stored values. */
  @Tag("long")
  @Test
  void transactionsOverLargeValuesFitIntoTheHeap() {
    MemberClient client = start("").client(0).withTimeout(TIMEOUT);
    load(client, 0, 256, 1_100_000);
    KVGrpc.KVBlockingStub kv =
        KVGrpc.newBlockingStub(client.channel()).withMaxInboundMessageSize(Integer.MAX_VALUE);
    RangeRequest.Builder range = RangeRequest.newBuilder().setKey(PREFIX);
    assertEquals("OK", txn(kv, 1, i -> op().setRequestRange(range.setRangeEnd(key(64)))));
    range.setSortTarget(RangeRequest.SortTarget.VALUE).setSortOrder(RangeRequest.SortOrder.DESCEND);
    assertEquals("OK", txn(kv, 1, i -> op().setRequestRange(range.setRangeEnd(key(64)))));
    range.setRangeEnd(PREFIX_END).setLimit(7);
    assertEquals("OK", txn(kv, 1, i -> op().setRequestRange(range)));
    PutRequest.Builder keep = PutRequest.newBuilder().setIgnoreValue(true);
    assertEquals(
        EtcdError.TXN_KEEPS_TOO_MUCH.message(),
        txn(kv, 128, i -> op().setRequestPut(keep.setKey(key(i)))));
    assertEquals("OK", txn(kv, 4, i -> op().setRequestPut(keep.setKey(key(i)))));
    PutRequest.Builder put = PutRequest.newBuilder().setPrevKv(true);
    assertEquals("OK", txn(kv, 64, i -> op().setRequestPut(put.setKey(key(i)))));
    put.setPrevKv(false);
    assertEquals("OK", txn(kv, 128, i -> op().setRequestPut(put.setKey(key(i)))));
    DeleteRangeRequest.Builder delete = DeleteRangeRequest.newBuilder();
    assertEquals("OK", txn(kv, 128, i -> op().setRequestDeleteRange(delete.setKey(key(128 + i)))));
    assertEquals(128, count(client, 0));
  }

  private static RequestOp.Builder op() {
    return RequestOp.newBuilder();
  }

  private static String txn(KVGrpc.KVBlockingStub kv, int ops, IntFunction<RequestOp.Builder> op) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    txn.addSuccess(op().setRequestPut(PutRequest.newBuilder().setKey(PREFIX_END)));
    for (int i = 0; i < ops; i++) {
      txn.addSuccess(op.apply(i));
    }
    try {
      kv.txn(txn.build());
      return "OK";
    } catch (StatusRuntimeException e) {
      return String.valueOf(e.getStatus().getDescription());
    }
  }

  private ProcessCluster start(String jvmFlags) {
    Map<String, String> environment = Map.of("TIDEMARK_JVM_FLAGS", "-Xmx192m " + jvmFlags);
    return clusters.register(
        ClusterSpec.of(1)
            .flags("--max-txn-ops=5000")
            .start(spec -> spec.withEnvironment(environment)));
  }

  private static void delete(MemberClient client, Deletion deletion, int keys) {
    if (deletion == Deletion.LEASE_REVOKE) {
      LeaseGrpc.newBlockingStub(client.channel())
          .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(LEASE).build());
      return;
    }
    boolean prevKv = deletion == Deletion.RANGE_WITH_PREV_KV;
    DeleteRangeRequest.Builder request =
        DeleteRangeRequest.newBuilder().setKey(PREFIX).setRangeEnd(PREFIX_END).setPrevKv(prevKv);
    DeleteRangeResponse response =
        KVGrpc.newBlockingStub(client.channel())
            .withMaxInboundMessageSize(Integer.MAX_VALUE)
            .deleteRange(request.build());
    assertEquals(keys, response.getDeleted());
    assertEquals(prevKv ? keys : 0, response.getPrevKvsCount());
  }

  private static long count(MemberClient client, long revision) {
    RangeRequest.Builder request = RangeRequest.newBuilder().setKey(PREFIX).setRangeEnd(PREFIX_END);
    return client
        .range(request.setRevision(revision).setCountOnly(true).build())
        .orThrow()
        .getCount();
  }

  /** Returns the revision of the last put. */
  private static long load(MemberClient client, long lease, int keys, int valueBytes) {
    LeaseGrpc.newBlockingStub(client.channel())
        .leaseGrant(LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(3_600).build());
    PutRequest.Builder put =
        PutRequest.newBuilder().setLease(lease).setValue(ByteString.copyFrom(new byte[valueBytes]));
    int keysPerTxn = Math.min(5_000, 1_400_000 / (KEY_BYTES + valueBytes + 16));
    long revision = 0;
    for (int first = 0; first < keys; first += keysPerTxn) {
      TxnRequest.Builder txn = TxnRequest.newBuilder();
      for (int i = first; i < Math.min(keys, first + keysPerTxn); i++) {
        txn.addSuccess(RequestOp.newBuilder().setRequestPut(put.setKey(key(i))));
      }
      revision = client.txn(txn.build()).orThrow().getHeader().getRevision();
    }
    return revision;
  }

  private static ByteString key(int number) {
    String digits = Integer.toString(number);
    return ByteString.copyFromUtf8("k" + "0".repeat(KEY_BYTES - 1 - digits.length()) + digits);
  }

  /** Completes with a summary of the first revision, or with the reason for a cancellation. */
  private static CompletableFuture<String> watch(MemberClient client, WatchCreateRequest request) {
    CompletableFuture<String> result = new CompletableFuture<>();
    StreamObserver<WatchResponse> responses =
        new StreamObserver<>() {
          private int events;
          private long prevBytes;

          @Override
          public void onNext(WatchResponse response) {
            assertTrue(!response.getFragment() || request.getFragment());
            for (Event event : response.getEventsList()) {
              assertEquals(Event.EventType.DELETE, event.getType());
              assertEquals(key(events++), event.getKv().getKey());
              assertEquals(request.getStartRevision(), event.getKv().getModRevision());
              assertEquals(request.getPrevKv(), event.hasPrevKv());
              prevBytes += event.getPrevKv().getValue().size();
            }
            if (response.getCanceled()) {
              result.complete(response.getCancelReason());
            } else if (!response.getCreated() && !response.getFragment()) {
              result.complete(events + " deletions with " + prevBytes + " bytes");
            }
          }

          @Override
          public void onError(Throwable error) {
            result.completeExceptionally(error);
          }

          @Override
          public void onCompleted() {
            result.complete("stream ended");
          }
        };
    WatchGrpc.newStub(client.channel())
        .withMaxInboundMessageSize(Integer.MAX_VALUE)
        .watch(responses)
        .onNext(WatchRequest.newBuilder().setCreateRequest(request).build());
    return result;
  }
}
