package io.tidemark.server.service.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.api.mvccpb.KeyValue;
import io.tidemark.mvcc.model.Change;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.watch.model.EncodedEvent;
import io.tidemark.watch.model.WatchMessage;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class WatchResponseEncoderTest {
  private long term = 3;
  private final ResponseHeaders headers = new ResponseHeaders(1, 2, () -> term);
  private final WatchResponseEncoder encoder = new WatchResponseEncoder(headers);

  @ParameterizedTest
  @ValueSource(longs = {0, 1, 127, 128, 16_384, Long.MAX_VALUE, -2, Long.MIN_VALUE})
  void encodesAsProtobufDoes(long watchId) {
    for (long revision : List.of(7L, 7L + 64, 7L)) {
      for (int valueBytes : List.of(0, 200, 20_000)) {
        term += valueBytes;
        KeyValue pair =
            KeyValue.newBuilder().setValue(ByteString.copyFrom(new byte[valueBytes])).build();
        List<EncodedEvent> events =
            List.of(EncodedEvent.withoutPrevKv(new Change(false, pair, null), revision));
        assertEquals(
            WatchResponse.newBuilder()
                .setHeader(headers.build(revision))
                .setWatchId(watchId)
                .addEvents(Event.newBuilder().setKv(pair))
                .build()
                .toByteString(),
            ByteString.copyFrom(
                encoder.encode(new WatchMessage.Events(watchId, revision, events, false, 0))));
      }
    }
  }
}
