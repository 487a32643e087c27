package io.tidemark.statemachine.kv;

import static io.tidemark.statemachine.testing.TestRequests.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.CompactionResponse;
import io.tidemark.api.etcdserverpb.DeleteRangeResponse;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.ResponseOp;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.RangeResult;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Checks that every response is byte-for-byte identical to the output of the generated protobuf
 * class.
 */
final class ResponseEncoderTest {
  private static final List<Long> REVISIONS = List.of(1L, 127L, 128L, 1L << 40, Long.MAX_VALUE);
  private static final KeyValue KV =
      KeyValue.newBuilder().setKey(bytes("k")).setValue(bytes("v".repeat(300))).build();

  private static ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder().setRevision(revision).build();
  }

  @Test
  void put() {
    for (long revision : REVISIONS) {
      PutResponse.Builder expected = PutResponse.newBuilder().setHeader(header(revision));
      assertEquals(expected.build().toByteString(), ResponseEncoder.put(revision, null));
      assertEquals(
          expected.setPrevKv(KV).build().toByteString(), ResponseEncoder.put(revision, KV));
    }
  }

  @Test
  void deleteRange() {
    DeleteRangeResponse.Builder expected = DeleteRangeResponse.newBuilder().setHeader(header(5));
    assertEquals(expected.build().toByteString(), ResponseEncoder.deleteRange(5, 0, null));
    expected.setDeleted(2);
    assertEquals(expected.build().toByteString(), ResponseEncoder.deleteRange(5, 2, null));
    expected.setDeleted(1).addPrevKvs(KV);
    assertEquals(expected.build().toByteString(), ResponseEncoder.deleteRange(5, 1, KV));
  }

  @Test
  void range() {
    ByteString kvs = RangeResponse.newBuilder().addKvs(KV).addKvs(KV).build().toByteString();
    RangeResponse.Builder expected = RangeResponse.newBuilder().setHeader(header(300));
    assertEquals(
        expected.build().toByteString(),
        ResponseEncoder.range(300, new RangeResult(ByteString.EMPTY, 0, 0, false)));
    expected.addKvs(KV).addKvs(KV).setCount(2);
    assertEquals(
        expected.build().toByteString(),
        ResponseEncoder.range(300, new RangeResult(kvs, 2, 2, false)));
    expected.setMore(true).setCount(1000);
    assertEquals(
        expected.build().toByteString(),
        ResponseEncoder.range(300, new RangeResult(kvs, 2, 1000, true)));
  }

  @Test
  void compact() {
    assertEquals(
        CompactionResponse.newBuilder().setHeader(header(8)).build().toByteString(),
        ResponseEncoder.headerOnly(8));
  }

  @Test
  void txn() {
    PutResponse put = PutResponse.newBuilder().setHeader(header(8)).setPrevKv(KV).build();
    DeleteRangeResponse delete = DeleteRangeResponse.newBuilder().setHeader(header(8)).build();
    RangeResponse range = RangeResponse.newBuilder().setHeader(header(8)).build();
    TxnResponse nested =
        TxnResponse.newBuilder()
            .setHeader(ResponseHeader.getDefaultInstance())
            .addResponses(ResponseOp.newBuilder().setResponsePut(put))
            .build();
    TxnResponse expected =
        TxnResponse.newBuilder()
            .setHeader(header(8))
            .setSucceeded(true)
            .addResponses(ResponseOp.newBuilder().setResponseRange(range))
            .addResponses(ResponseOp.newBuilder().setResponsePut(put))
            .addResponses(ResponseOp.newBuilder().setResponseDeleteRange(delete))
            .addResponses(ResponseOp.newBuilder().setResponseTxn(nested))
            .build();
    ByteString putOp = ResponseEncoder.putOp(put.toByteString());
    assertEquals(
        expected.toByteString(),
        ResponseEncoder.txn(
            8,
            true,
            List.of(
                ResponseEncoder.rangeOp(range.toByteString()),
                putOp,
                ResponseEncoder.deleteRangeOp(delete.toByteString()),
                ResponseEncoder.txnOp(ResponseEncoder.nestedTxn(false, List.of(putOp))))));
  }

  @Test
  void anEmptyTxn() {
    assertEquals(
        TxnResponse.newBuilder().setHeader(header(1)).setSucceeded(true).build().toByteString(),
        ResponseEncoder.txn(1, true, List.of()));
  }
}
