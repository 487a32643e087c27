package io.tidemark.it.differential;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantResponse;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.tidemark.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.ResponseOp;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.mvccpb.KeyValue;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Tests that the response comparison detects real differences and ignores cluster-specific values.
 */
class ResponseComparisonTest {
  private static final DifferentialRequest RANGE =
      new DifferentialRequest(DifferentialRpc.RANGE, RangeRequest.getDefaultInstance());
  private static final DifferentialRequest TXN =
      new DifferentialRequest(DifferentialRpc.TXN, TxnRequest.getDefaultInstance());
  private static final DifferentialRequest TIME_TO_LIVE =
      new DifferentialRequest(
          DifferentialRpc.LEASE_TIME_TO_LIVE, LeaseTimeToLiveRequest.getDefaultInstance());

  private static ResponseHeader header(long ids, long revision) {
    return ResponseHeader.newBuilder()
        .setClusterId(ids)
        .setMemberId(ids + 1)
        .setRaftTerm(ids + 2)
        .setRevision(revision)
        .build();
  }

  private static RawResponse ok(MessageLite... messages) {
    return RawResponse.of(
        Status.OK, List.of(messages).stream().map(MessageLite::toByteString).toList());
  }

  private static RawResponse error(EtcdError error) {
    return RawResponse.of(
        Status.fromCodeValue(error.code()).withDescription(error.message()), List.of());
  }

  private static boolean isEquivalent(
      DifferentialRequest request, RawResponse etcd, RawResponse tidemark) {
    return new ClusterPair.ResponsePair(etcd, tidemark).isEquivalent(request);
  }

  private static RangeResponse range(long ids, long revision) {
    return RangeResponse.newBuilder()
        .setHeader(header(ids, revision))
        .addKvs(KeyValue.newBuilder().setKey(ByteString.copyFromUtf8("k")))
        .setCount(1)
        .build();
  }

  @Test
  void ignoresOnlyIdsAndTerm() {
    RawResponse etcd = ok(range(-5, 7));
    assertTrue(isEquivalent(RANGE, etcd, ok(range(1L << 40, 7))));
    assertFalse(isEquivalent(RANGE, etcd, ok(range(-5, 8))));
    assertFalse(isEquivalent(RANGE, etcd, ok(range(-5, 7).toBuilder().setMore(true).build())));
    assertFalse(isEquivalent(RANGE, etcd, ok(range(-5, 7).toBuilder().clearHeader().build())));
    assertFalse(isEquivalent(RANGE, etcd, ok(range(-5, 7), range(-5, 7))));
    assertFalse(isEquivalent(RANGE, etcd, error(EtcdError.COMPACTED)));
    assertFalse(isEquivalent(RANGE, error(EtcdError.FUTURE_REV), error(EtcdError.COMPACTED)));
  }

  @Test
  void comparesNestedTxnHeadersExactly() {
    PutResponse plain = PutResponse.newBuilder().setHeader(header(0, 7)).build();
    PutResponse inside =
        PutResponse.newBuilder().setHeader(ResponseHeader.newBuilder().setRevision(7)).build();
    assertFalse(isEquivalent(TXN, ok(txn(inside)), ok(txn(plain))));
    assertFalse(isEquivalent(TXN, ok(txn(inside)), ok(txn(PutResponse.getDefaultInstance()))));
    assertTrue(isEquivalent(TXN, ok(txn(inside)), ok(txn(inside))));
  }

  private static TxnResponse txn(PutResponse put) {
    return TxnResponse.newBuilder()
        .setHeader(header(3, 7))
        .addResponses(ResponseOp.newBuilder().setResponsePut(put))
        .build();
  }

  @Test
  void detectsDifferentFieldOrder() {
    ByteString head = RangeResponse.newBuilder().setHeader(header(1, 7)).build().toByteString();
    ByteString count = RangeResponse.newBuilder().setCount(3).build().toByteString();
    ByteString more = RangeResponse.newBuilder().setMore(true).build().toByteString();
    RawResponse ordered = RawResponse.of(Status.OK, List.of(head.concat(more).concat(count)));
    RawResponse reordered = RawResponse.of(Status.OK, List.of(head.concat(count).concat(more)));
    assertFalse(isEquivalent(RANGE, ordered, reordered));
  }

  @Test
  void toleratesSmallDifferenceInRemainingTtl() {
    assertTrue(
        isEquivalent(
            TIME_TO_LIVE, timeToLiveResponse(100, "a", "b"), timeToLiveResponse(98, "b", "a")));
    assertFalse(
        isEquivalent(
            TIME_TO_LIVE, timeToLiveResponse(100, "a", "b"), timeToLiveResponse(90, "a", "b")));
    assertFalse(
        isEquivalent(
            TIME_TO_LIVE, timeToLiveResponse(100, "a", "b"), timeToLiveResponse(100, "a")));
  }

  private static RawResponse timeToLiveResponse(long ttl, String... keys) {
    LeaseTimeToLiveResponse.Builder response =
        LeaseTimeToLiveResponse.newBuilder().setHeader(header(1, 7)).setID(9).setTTL(ttl);
    for (String key : keys) {
      response.addKeys(ByteString.copyFromUtf8(key));
    }
    return ok(response.build());
  }

  @Test
  void ignoresServerAssignedLeaseId() {
    DifferentialRequest serverAssigned =
        new DifferentialRequest(
            DifferentialRpc.LEASE_GRANT, LeaseGrantRequest.getDefaultInstance());
    DifferentialRequest clientAssigned =
        new DifferentialRequest(
            DifferentialRpc.LEASE_GRANT, LeaseGrantRequest.newBuilder().setID(5).build());
    assertTrue(isEquivalent(serverAssigned, grantResponse(5), grantResponse(6)));
    assertFalse(isEquivalent(clientAssigned, grantResponse(5), grantResponse(6)));
  }

  private static RawResponse grantResponse(long id) {
    return ok(LeaseGrantResponse.newBuilder().setHeader(header(1, 7)).setID(id).setTTL(2).build());
  }

  @Test
  void onlyAKeysOnlyRangeMayHaveALeaseThatEtcdLeavesOut() {
    DifferentialRequest keysOnly =
        new DifferentialRequest(
            DifferentialRpc.RANGE, RangeRequest.newBuilder().setKeysOnly(true).build());
    RangeResponse.Builder leased = range(1, 7).toBuilder();
    leased.getKvsBuilder(0).setLease(5);
    RawResponse etcd = ok(range(1, 7));
    assertEquals(
        Optional.of(KnownDifference.LEASE_IN_KEYS_ONLY),
        KnownDifference.find(keysOnly, etcd, ok(leased.build())));
    assertEquals(Optional.empty(), KnownDifference.find(RANGE, etcd, ok(leased.build())));
    assertEquals(Optional.empty(), KnownDifference.find(keysOnly, ok(leased.build()), etcd));
    assertEquals(
        Optional.empty(), KnownDifference.find(keysOnly, etcd, ok(leased.setCount(2).build())));
    assertEquals(
        Optional.empty(), KnownDifference.find(keysOnly, etcd, error(EtcdError.COMPACTED)));
  }

  /**
   * A follower's header revision may lag but never be ahead, and the lease fields must still match.
   */
  @Test
  void keepAliveHeaderMayLag() {
    DifferentialRequest request =
        new DifferentialRequest(
            DifferentialRpc.LEASE_KEEP_ALIVE, LeaseKeepAliveRequest.getDefaultInstance());
    RawResponse etcd = keepAliveResponse(7, 60);
    assertEquals(
        Optional.of(KnownDifference.STALE_KEEP_ALIVE_HEADER),
        KnownDifference.find(request, etcd, keepAliveResponse(6, 60)));
    assertEquals(Optional.empty(), KnownDifference.find(request, etcd, keepAliveResponse(8, 60)));
    assertEquals(Optional.empty(), KnownDifference.find(request, etcd, keepAliveResponse(6, 0)));
    assertEquals(
        Optional.empty(), KnownDifference.find(request, etcd, error(EtcdError.LEASE_NOT_FOUND)));
  }

  private static RawResponse keepAliveResponse(long revision, long ttl) {
    return ok(
        LeaseKeepAliveResponse.newBuilder()
            .setHeader(header(1, revision))
            .setID(9)
            .setTTL(ttl)
            .build());
  }

  @Test
  void fieldsAreCountedAtAnyDepth() {
    FieldCoverage coverage = new FieldCoverage(List.of(TxnRequest.getDescriptor()));
    assertEquals(0, coverage.byField().get("PutRequest.lease"), "an unused field has a count of 0");
    TxnRequest.Builder outer = TxnRequest.newBuilder();
    outer
        .addSuccessBuilder()
        .getRequestTxnBuilder()
        .addFailureBuilder()
        .getRequestPutBuilder()
        .setLease(5);
    outer.addFailureBuilder().getRequestRangeBuilder().setSortOrder(RangeRequest.SortOrder.DESCEND);
    coverage.add(outer.build());
    assertEquals(1, coverage.byField().get("PutRequest.lease"));
    assertEquals(1, coverage.byField().get("TxnRequest.success"));
    assertEquals(2, coverage.byField().get("TxnRequest.failure"));
    assertEquals(1, coverage.byField().get("RangeRequest.sort_order=DESCEND"));
    assertEquals(0, coverage.byField().get("RangeRequest.sort_order=ASCEND"));
    assertTrue(coverage.rarerThan(1).contains("RangeRequest.sort_order=ASCEND=0"));
    assertFalse(coverage.rarerThan(1).contains("RangeRequest.sort_order=DESCEND=1"));
  }
}
