package io.tidemark.tools.bench.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.RangeResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.etcdserverpb.TxnResponse;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.tools.bench.runner.BenchKeySpace;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

final class ResponseScannerTest {
  private static final ResponseHeader HEADER =
      ResponseHeader.newBuilder().setClusterId(-1).setMemberId(7).setRevision(900).build();

  private final BenchKeySpace keys = new BenchKeySpace("k/", 10, 64, 1);

  private Event event(ByteString value) {
    KeyValue kv =
        KeyValue.newBuilder()
            .setKey(keys.key(3))
            .setCreateRevision(2)
            .setModRevision(41)
            .setVersion(5)
            .setValue(value)
            .setLease(9)
            .build();
    return Event.newBuilder().setKv(kv).setPrevKv(kv.toBuilder().clearValue()).build();
  }

  @Test
  void findsTheFirstModRevision() throws IOException {
    RangeResponse response =
        RangeResponse.newBuilder()
            .setHeader(HEADER)
            .addKvs(event(ByteString.EMPTY).getKv())
            .addKvs(KeyValue.newBuilder().setModRevision(77))
            .setCount(2)
            .build();
    assertEquals(41, ResponseScanner.firstModRevision(response.toByteArray()));
    assertEquals(
        0,
        ResponseScanner.firstModRevision(
            RangeResponse.newBuilder().setHeader(HEADER).build().toByteArray()));
  }

  @Test
  void readsTxnSucceededFlag() throws IOException {
    TxnResponse response = TxnResponse.newBuilder().setHeader(HEADER).setSucceeded(true).build();
    assertTrue(ResponseScanner.txnSucceeded(response.toByteArray()));
    assertFalse(
        ResponseScanner.txnSucceeded(response.toBuilder().clearSucceeded().build().toByteArray()));
  }

  @Test
  void readsTimestampOfEveryEvent() throws IOException {
    SplittableRandom random = keys.random(0);
    WatchResponse response =
        WatchResponse.newBuilder()
            .setHeader(HEADER)
            .setWatchId(3)
            .addEvents(event(keys.timestampedValue(random, 123_456_789_012L)))
            .addEvents(event(ByteString.copyFromUtf8("short")))
            .addEvents(event(keys.timestampedValue(random, -2)))
            .build();
    List<Long> timestamps = new ArrayList<>();
    ResponseScanner.WatchFlags flags =
        ResponseScanner.scanWatchResponse(response.toByteArray(), timestamps::add);
    assertEquals(List.of(123_456_789_012L, 0L, -2L), timestamps);
    assertEquals(new ResponseScanner.WatchFlags(false, false), flags);
  }

  @Test
  void readsCreatedAndCanceledFlags() throws IOException {
    WatchResponse response = WatchResponse.newBuilder().setHeader(HEADER).setCreated(true).build();
    assertEquals(
        new ResponseScanner.WatchFlags(true, false),
        ResponseScanner.scanWatchResponse(response.toByteArray(), s -> {}));
    assertEquals(
        new ResponseScanner.WatchFlags(true, true),
        ResponseScanner.scanWatchResponse(
            response.toBuilder().setCanceled(true).build().toByteArray(), s -> {}));
  }
}
