package io.tidemark.raftcore.ratis.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class InflightsTest {
  private static final long MAX_BYTES = 8 << 20;
  private static final long ONE_SECOND_OF_BYTES = Inflights.MIN_FOLLOWER_BYTES_PER_SECOND;

  private final Inflights inflights = new Inflights(MAX_BYTES);

  private int entriesPerRequest = 1;

  private void send(long callId, long bytes) {
    inflights.add(new Inflights.Request(callId, 100 + callId, entriesPerRequest, bytes, () -> 0));
  }

  /**
   * Sends requests with consecutive call IDs until the window is full, and returns their number.
   */
  private int fill(long firstCallId, long bytes) {
    int sent = 0;
    for (; inflights.hasCapacity(); sent++) {
      send(firstCallId + sent, bytes);
    }
    return sent;
  }

  @Test
  void extraTimeoutCoversUnacknowledgedBytes() {
    assertEquals(0, inflights.extraTimeoutMillis());
    send(7, 2 * ONE_SECOND_OF_BYTES);
    send(9, ONE_SECOND_OF_BYTES);
    inflights.onAck(8); // a heartbeat
    assertEquals(3000, inflights.extraTimeoutMillis());
    inflights.onAck(7);
    inflights.onAck(7);
    assertEquals(1000, inflights.extraTimeoutMillis());
    inflights.onAck(9);
    assertEquals(0, inflights.extraTimeoutMillis());
  }

  @Test
  void allowsOneRequestUntilFirstAckAndAfterRejection() {
    assertEquals(1, fill(0, 1));
    inflights.onAck(0);
    assertEquals(Inflights.MAX_REQUESTS, fill(1, ONE_SECOND_OF_BYTES / 1000));
    assertEquals(101, inflights.onReject(1));
    assertEquals(0, inflights.extraTimeoutMillis());
    assertEquals(1, fill(20, 1));
    inflights.onAck(2); // already discarded by the rejection
    assertEquals(0, fill(21, 1));
    assertEquals(-1, inflights.onReject(19)); // a heartbeat
  }

  @Test
  void entriesInFlightFitIntoTheFollowersQueue() {
    entriesPerRequest = AppendEntriesRequestFactory.MAX_REQUEST_ENTRIES;
    send(0, 1);
    inflights.onAck(0);
    assertEquals(7, fill(1, 1));
    inflights.onAck(1);
    assertEquals(1, fill(8, 1));
    inflights.onReject(2);
    assertEquals(1, fill(9, 1));
  }

  @Test
  void byteLimitAllowsFewerLargeRequests() {
    send(0, 1);
    inflights.onAck(0);
    assertEquals(2, fill(1, MAX_BYTES - 1));
  }
}
