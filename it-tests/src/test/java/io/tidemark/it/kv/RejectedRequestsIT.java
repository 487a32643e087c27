package io.tidemark.it.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RequestOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.Await;
import java.time.Duration;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that every member rejects invalid requests with etcd's status code and message, and leaves
 * the store unchanged.
 */
@Tag("kv")
class RejectedRequestsIT {
  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  private static final String EMPTY_KEY = "INVALID_ARGUMENT etcdserver: key is not provided";
  private static final String DUPLICATE_KEY =
      "INVALID_ARGUMENT etcdserver: duplicate key given in txn request";
  private static final String TOO_MANY_OPS =
      "INVALID_ARGUMENT etcdserver: too many operations in txn request";
  private static final String COMPACTED =
      "OUT_OF_RANGE etcdserver: mvcc: required revision has been compacted";
  private static final String FUTURE =
      "OUT_OF_RANGE etcdserver: mvcc: required revision is a future revision";

  private static ProcessCluster cluster;
  private static long compactRevision;
  private long before;

  @BeforeAll
  static void start() {
    cluster = CLUSTERS.startEmbedded(ClusterSpec.of(3));
    MemberClient client = cluster.client(0);
    client.put("kept", "1").orThrow();
    client.put("kept", "2").orThrow();
    compactRevision = client.put("kept", "3").orThrow().getHeader().getRevision();
    client.put("kept", "4").orThrow();
    client.compact(compactRevision).orThrow();
  }

  @BeforeEach
  void recordRevision() {
    before = revision();
  }

  @AfterEach
  void assertRevisionUnchanged() {
    assertEquals(before, revision());
    for (MemberClient client : cluster.clients()) {
      Await.until(
          "the member to catch up",
          Duration.ofSeconds(10),
          () -> ReplicaStates.localRevision(client) >= before);
      assertEquals(before, ReplicaStates.localRevision(client));
    }
  }

  private static long revision() {
    return cluster.client(0).get("kept").orThrow().getHeader().getRevision();
  }

  private static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  private static PutRequest put(String key) {
    return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes("v")).build();
  }

  private static RequestOp putOp(String key) {
    return RequestOp.newBuilder().setRequestPut(put(key)).build();
  }

  private static void assertRejected(
      int member, String outcome, Function<MemberClient, CallResult<?>> call) {
    assertEquals(outcome, call.apply(cluster.client(member)).describe());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void emptyKey(int member) {
    assertRejected(member, EMPTY_KEY, client -> client.put(put("")));
    assertRejected(member, EMPTY_KEY, client -> client.range(RangeRequest.getDefaultInstance()));
    assertRejected(
        member, EMPTY_KEY, client -> client.delete(DeleteRangeRequest.getDefaultInstance()));
    assertRejected(
        member,
        EMPTY_KEY,
        client -> client.txn(TxnRequest.newBuilder().addSuccess(putOp("")).build()));
    assertRejected(
        member,
        EMPTY_KEY,
        client ->
            client.txn(
                TxnRequest.newBuilder()
                    .addCompare(Compare.getDefaultInstance())
                    .addSuccess(putOp("a"))
                    .build()));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void unknownLease(int member) {
    String notFound = "NOT_FOUND etcdserver: requested lease not found";
    PutRequest leased = put("a").toBuilder().setLease(0x7777).build();
    assertRejected(member, notFound, client -> client.put(leased));
    assertRejected(
        member,
        notFound,
        client ->
            client.txn(
                TxnRequest.newBuilder()
                    .addSuccess(putOp("b"))
                    .addSuccess(RequestOp.newBuilder().setRequestPut(leased))
                    .build()));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void contradictoryPut(int member) {
    assertRejected(
        member,
        "INVALID_ARGUMENT etcdserver: value is provided",
        client -> client.put(put("kept").toBuilder().setIgnoreValue(true).build()));
    assertRejected(
        member,
        "INVALID_ARGUMENT etcdserver: lease is provided",
        client -> client.put(put("kept").toBuilder().setIgnoreLease(true).setLease(5).build()));
    assertRejected(
        member,
        "INVALID_ARGUMENT etcdserver: key not found",
        client ->
            client.put(
                PutRequest.newBuilder().setKey(bytes("absent")).setIgnoreValue(true).build()));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void overTheSizeLimit(int member) {
    ByteString value = ByteString.copyFrom(new byte[1572864]);
    assertRejected(
        member,
        "INVALID_ARGUMENT etcdserver: request is too large",
        client -> client.put(put("big").toBuilder().setValue(value).build()));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void tooManyOperations(int member) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    TxnRequest.Builder compares = TxnRequest.newBuilder().addSuccess(putOp("a"));
    for (int i = 0; i < 200; i++) {
      txn.addSuccess(putOp("key" + i));
      compares.addCompare(Compare.newBuilder().setKey(bytes("key" + i)));
    }
    assertRejected(member, TOO_MANY_OPS, client -> client.txn(txn.build()));
    assertRejected(member, TOO_MANY_OPS, client -> client.txn(compares.build()));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void duplicateKey(int member) {
    TxnRequest twice =
        TxnRequest.newBuilder().addFailure(putOp("a")).addFailure(putOp("a")).build();
    assertRejected(member, DUPLICATE_KEY, client -> client.txn(twice));
    TxnRequest inDeleted =
        TxnRequest.newBuilder()
            .addSuccess(putOp("ab"))
            .addSuccess(
                RequestOp.newBuilder()
                    .setRequestDeleteRange(
                        DeleteRangeRequest.newBuilder().setKey(bytes("a")).setRangeEnd(bytes("b"))))
            .build();
    assertRejected(member, DUPLICATE_KEY, client -> client.txn(inDeleted));
    TxnRequest nested =
        TxnRequest.newBuilder()
            .addSuccess(putOp("a"))
            .addSuccess(
                RequestOp.newBuilder()
                    .setRequestTxn(TxnRequest.newBuilder().addFailure(putOp("a"))))
            .build();
    assertRejected(member, DUPLICATE_KEY, client -> client.txn(nested));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void futureRevision(int member) {
    RangeRequest range =
        RangeRequest.newBuilder().setKey(bytes("kept")).setRevision(before + 1).build();
    assertRejected(member, FUTURE, client -> client.range(range));
    assertRejected(
        member, FUTURE, client -> client.range(range.toBuilder().setRevision(1L << 40).build()));
    assertRejected(member, FUTURE, client -> client.compact(before + 1));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void compactedRevision(int member) {
    RangeRequest range =
        RangeRequest.newBuilder().setKey(bytes("kept")).setRevision(compactRevision - 1).build();
    assertRejected(member, COMPACTED, client -> client.range(range));
    assertRejected(
        member, COMPACTED, client -> client.range(range.toBuilder().setSerializable(true).build()));
    assertRejected(member, COMPACTED, client -> client.compact(compactRevision));
    RangeRequest allowed = range.toBuilder().setRevision(compactRevision).build();
    assertEquals(
        "3", cluster.client(member).range(allowed).orThrow().getKvs(0).getValue().toStringUtf8());
  }

  /** A put that precedes a rejected read must not take effect on any member (etcd issue 18667). */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void rejectedReadInsideWriteTxn(int member) {
    assertRejected(member, FUTURE, client -> client.txn(putThenRead(before + 100)));
    assertRejected(member, COMPACTED, client -> client.txn(putThenRead(compactRevision - 1)));
  }

  private static TxnRequest putThenRead(long revision) {
    return TxnRequest.newBuilder()
        .addSuccess(putOp("a"))
        .addSuccess(
            RequestOp.newBuilder()
                .setRequestRange(
                    RangeRequest.newBuilder().setKey(bytes("kept")).setRevision(revision)))
        .build();
  }
}
