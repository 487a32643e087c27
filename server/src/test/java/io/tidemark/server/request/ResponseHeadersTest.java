package io.tidemark.server.request;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.PutResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.mvccpb.KeyValue;
import org.junit.jupiter.api.Test;

final class ResponseHeadersTest {
  private static final long CLUSTER = 0xF000_0000_0000_0001L;
  private static final long MEMBER = 7;
  private static final long TERM = 300;

  private final ResponseHeaders responseHeaders = new ResponseHeaders(CLUSTER, MEMBER, () -> TERM);

  private static ResponseHeader header(long revision) {
    return ResponseHeader.newBuilder()
        .setClusterId(CLUSTER)
        .setMemberId(MEMBER)
        .setRevision(revision)
        .setRaftTerm(TERM)
        .build();
  }

  @Test
  void addsIdsAndTermToExistingRevision() {
    PutResponse partial =
        PutResponse.newBuilder()
            .setHeader(ResponseHeader.newBuilder().setRevision(1L << 40))
            .setPrevKv(KeyValue.newBuilder().setKey(ByteString.copyFromUtf8("k")))
            .build();
    PutResponse expected = partial.toBuilder().setHeader(header(1L << 40)).build();
    // Compare the bytes, to verify that there is one header and that its fields are in order.
    assertEquals(expected.toByteString(), responseHeaders.withHeader(partial.toByteString()));
  }

  @Test
  void headerThatIsPresentButEmptyIsFilled() {
    TxnResponse partial =
        TxnResponse.newBuilder()
            .setHeader(ResponseHeader.getDefaultInstance())
            .setSucceeded(true)
            .build();
    TxnResponse expected = partial.toBuilder().setHeader(header(0)).build();
    assertEquals(expected.toByteString(), responseHeaders.withHeader(partial.toByteString()));
  }

  @Test
  void responseWithoutHeaderGetsOne() {
    TxnResponse partial = TxnResponse.newBuilder().setSucceeded(true).build();
    TxnResponse expected = partial.toBuilder().setHeader(header(0)).build();
    assertEquals(expected.toByteString(), responseHeaders.withHeader(partial.toByteString()));
    assertEquals(
        PutResponse.newBuilder().setHeader(header(0)).build().toByteString(),
        responseHeaders.withHeader(ByteString.EMPTY));
  }

  @Test
  void fieldAndMessageAgree() {
    for (long revision : new long[] {0, 1, 127, 128, Long.MAX_VALUE}) {
      assertEquals(
          PutResponse.newBuilder()
              .setHeader(responseHeaders.build(revision))
              .build()
              .toByteString(),
          responseHeaders.encodeField(revision));
    }
  }
}
