package io.tidemark.tools.bench.runner;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.Compare;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.tools.bench.client.BenchMethodDescriptors;
import io.tidemark.tools.bench.client.BenchOperation;
import io.tidemark.tools.bench.report.LatencyRecorder;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class BenchOperationsTest {
  private static final byte[] EMPTY_RESPONSE = new byte[0];

  private final BenchKeySpace keys = new BenchKeySpace("p/", 1000, 16, 42);

  @Test
  void keysHaveFixedLengthAndPrefix() {
    assertEquals(ByteString.copyFromUtf8("p/000000000"), keys.key(0));
    assertEquals(ByteString.copyFromUtf8("p/000000907"), keys.key(907));
    assertEquals(ByteString.copyFromUtf8("p0"), keys.prefixEnd());
  }

  @Test
  void mixedWorkloadRespectsReadPercentage() {
    BenchWorkload.Mixed workload =
        new BenchWorkload.Mixed(BenchWorkload.Concurrency.closedLoop(1), true, 75);
    BenchOperation mixed = new BenchOperations.Mixed(keys, keys.random(3), workload);
    int reads = 0;
    for (int i = 0; i < 10_000; i++) {
      reads += mixed.firstCall().method() == BenchMethodDescriptors.RANGE_DISCARDING ? 1 : 0;
      assertNull(mixed.nextCall(EMPTY_RESPONSE));
    }
    assertEquals(7_500, reads, 200);
  }

  @Test
  void paginationUsesRevisionOfFirstPage() {
    BenchOperation list =
        new PagedListOperation(
            keys, new BenchWorkload.PagedList(BenchWorkload.Concurrency.closedLoop(1), false, 2));
    RangeRequest.Builder page =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("p/"))
            .setRangeEnd(ByteString.copyFromUtf8("p0"))
            .setLimit(2);
    RangeRequest first = page.build();
    RangeRequest second = page.setKey(ByteString.copyFromUtf8("p/b\0")).setRevision(9).build();
    assertEquals(first, list.firstCall().request());
    assertNull(list.nextCall(rangeResponse(9, true, "p/a", "p/b")));
    assertEquals(second, list.firstCall().request());
    assertNull(list.nextCall(rangeResponse(12, false, "p/c")));
    assertEquals(first, list.firstCall().request());
    assertNull(list.nextCall(rangeResponse(12, true, "p/a", "p/b")));
    assertEquals(second.toBuilder().setRevision(12).build(), list.firstCall().request());
    // After a request without a response, the listing restarts, because its revision may have been
    // compacted.
    assertEquals(first, list.firstCall().request());
  }

  private static byte[] rangeResponse(long revision, boolean more, String... found) {
    RangeResponse.Builder page = RangeResponse.newBuilder().setMore(more);
    page.getHeaderBuilder().setRevision(revision);
    for (String key : found) {
      page.addKvs(KeyValue.newBuilder().setKey(ByteString.copyFromUtf8(key)));
    }
    return page.build().toByteArray();
  }

  @Test
  void sameSeedGeneratesSamePuts() {
    BenchOperation one = new BenchOperations.Put(keys, keys.random(5));
    BenchOperation other =
        new BenchOperations.Put(
            new BenchKeySpace("p/", 1000, 16, 42), new BenchKeySpace("p/", 1, 0, 42).random(5));
    for (int i = 0; i < 100; i++) {
      BenchOperation.UnaryCall unaryCall = one.firstCall();
      assertSame(BenchMethodDescriptors.PUT, unaryCall.method());
      PutRequest put = (PutRequest) unaryCall.request();
      assertEquals(16, put.getValue().size());
      assertEquals(put, other.firstCall().request());
      assertNull(one.nextCall(EMPTY_RESPONSE));
    }
  }

  @Test
  void rangeReadsSingleKeyOrUpToLimit() {
    RangeRequest single =
        (RangeRequest)
            new BenchOperations.Range(keys, keys.random(0), new BenchWorkload.Range(1, true, 0))
                .firstCall()
                .request();
    assertEquals(
        RangeRequest.newBuilder().setKey(single.getKey()).setSerializable(true).build(), single);
    RangeRequest many =
        (RangeRequest)
            new BenchOperations.Range(keys, keys.random(0), new BenchWorkload.Range(1, false, 50))
                .firstCall()
                .request();
    assertEquals(
        RangeRequest.newBuilder()
            .setKey(single.getKey())
            .setRangeEnd(ByteString.copyFromUtf8("p0"))
            .setLimit(50)
            .build(),
        many);
  }

  @Test
  void txnComparesModRevisionThatWasRead() {
    LatencyRecorder recorder = new LatencyRecorder();
    BenchOperation benchOperation = new BenchOperations.Txn(keys, keys.random(1), false, recorder);
    BenchOperation.UnaryCall read = benchOperation.firstCall();
    assertSame(BenchMethodDescriptors.RANGE_WITH_RESPONSE, read.method());
    ByteString key = ((RangeRequest) read.request()).getKey();
    RangeResponse found =
        RangeResponse.newBuilder()
            .addKvs(KeyValue.newBuilder().setKey(key).setModRevision(71))
            .build();
    BenchOperation.UnaryCall write = benchOperation.nextCall(found.toByteArray());
    assertNotNull(write);
    assertSame(BenchMethodDescriptors.TXN, write.method());
    TxnRequest txn = (TxnRequest) write.request();
    assertEquals(
        Compare.newBuilder()
            .setKey(key)
            .setTarget(Compare.CompareTarget.MOD)
            .setModRevision(71)
            .build(),
        txn.getCompare(0));
    assertEquals(key, txn.getSuccess(0).getRequestPut().getKey());
    assertNull(
        benchOperation.nextCall(TxnResponse.newBuilder().setSucceeded(true).build().toByteArray()));
    assertEquals(Map.of(), recorder.notes());

    benchOperation.firstCall();
    benchOperation.nextCall(found.toByteArray());
    assertNull(benchOperation.nextCall(TxnResponse.getDefaultInstance().toByteArray()));
    assertEquals(Map.of("conflicts", 1L), recorder.notes());
  }
}
