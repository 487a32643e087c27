package io.tidemark.tools.bench.runner;

import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.tools.bench.report.LatencyRecorder;

/** A watch that counts DELETE events. */
final class DeletionWatch extends CountingWatch {
  DeletionWatch(int expectedCount, LatencyRecorder recorder) {
    super(expectedCount, recorder);
  }

  @Override
  void onResponse(byte[] message) throws InvalidProtocolBufferException {
    WatchResponse response = WatchResponse.parseFrom(message);
    recordFlags(response.getCreated(), response.getCanceled());
    int deletions = 0;
    for (Event event : response.getEventsList()) {
      deletions += event.getType() == Event.EventType.DELETE ? 1 : 0;
    }
    recordMatches(deletions);
  }
}
