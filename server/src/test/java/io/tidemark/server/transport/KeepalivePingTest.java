package io.tidemark.server.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.server.transport.Http2FrameClient.Frame;
import io.tidemark.server.transport.TestTransportServer.Wire;
import io.tidemark.server.transport.TransportConfig.Keepalive;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(60)
@Tag("slow")
final class KeepalivePingTest {
  private static final int ENHANCE_YOUR_CALM = 11;

  private static void openCall(Http2FrameClient client, TestTransportServer server)
      throws Exception {
    client.call("/" + TestTransportServer.NEVER.getFullMethodName());
    assertNotNull(
        server.pendingReplies.poll(10, TimeUnit.SECONDS), "the call did not reach the server");
  }

  private static void assertTooManyPingsGoAway(Frame goAway) {
    // The GOAWAY payload is the last stream ID, the error code and the debug data.
    assertEquals(ENHANCE_YOUR_CALM, goAway.payload().byteAt(7));
    assertEquals(ByteString.copyFromUtf8("too_many_pings"), goAway.payload().substring(8));
  }

  /**
   * With the default keepalive settings, a ping every 5 s is acknowledged with or without an open
   * call, and a ping every second gets a GOAWAY. (etcd does not count the first ping and sends
   * GOAWAY at the fourth.) All scenarios run concurrently.
   */
  @Test
  void allowsPingEveryFiveSecondsButNotEverySecond() throws Exception {
    ExecutorService clients = Executors.newCachedThreadPool();
    try (TestTransportServer plain =
            TestTransportServer.open(Wire.PLAIN, TestTransportServer.DEFAULT_KEEPALIVE);
        TestTransportServer tls =
            TestTransportServer.open(Wire.TLS, TestTransportServer.DEFAULT_KEEPALIVE)) {
      List<Callable<Integer>> scenarios = new ArrayList<>();
      for (TestTransportServer server : List.of(plain, tls)) {
        scenarios.add(() -> countAcksOfSteadyPings(server, false));
        scenarios.add(() -> countAcksOfSteadyPings(server, true));
        scenarios.add(() -> pingsUntilGoAway(server));
      }
      List<Integer> results = new ArrayList<>();
      for (Future<Integer> result : clients.invokeAll(scenarios)) {
        results.add(result.get());
      }
      assertEquals(List.of(4, 4, 3, 4, 4, 3), results);
    } finally {
      clients.shutdownNow();
    }
  }

  /** Sends four pings, 5 s apart, and returns the number of acks. Fails on GOAWAY. */
  private static int countAcksOfSteadyPings(TestTransportServer server, boolean withCall)
      throws Exception {
    try (Http2FrameClient client = Http2FrameClient.connect(server)) {
      if (withCall) {
        openCall(client, server);
      }
      int acks = 0;
      long start = System.nanoTime();
      for (int i = 0; i < 4; i++) {
        assertFalse(client.receivesGoAwayBefore(start + TimeUnit.SECONDS.toNanos(5) * i), "GOAWAY");
        client.ping(i);
        acks += awaitPingAck(client, i);
      }
      assertFalse(client.receivesGoAwayBefore(System.nanoTime() + 100_000_000L), "GOAWAY");
      return acks;
    }
  }

  /** Sends one ping per second and returns how many were sent before the GOAWAY. */
  private static int pingsUntilGoAway(TestTransportServer server) throws Exception {
    try (Http2FrameClient client = Http2FrameClient.connect(server)) {
      long start = System.nanoTime();
      int sent = 0;
      do {
        client.ping(sent);
        sent++;
      } while (!client.receivesGoAwayBefore(start + TimeUnit.SECONDS.toNanos(sent)));
      return sent;
    }
  }

  private static int awaitPingAck(Http2FrameClient client, int number) throws Exception {
    Frame frame = client.read();
    // Skip other frames, such as the server's own BDP pings.
    while (!frame.isPingAck()) {
      assertTrue(frame.type() != Http2FrameClient.GOAWAY, "GOAWAY");
      frame = client.read();
    }
    assertEquals(number, frame.payload().byteAt(7));
    return 1;
  }

  /**
   * Sends twenty pings at the given interval and asserts that each is acknowledged and no GOAWAY
   * arrives.
   */
  private static void assertPingsAreAllowed(Http2FrameClient client, Duration pause)
      throws Exception {
    for (int i = 0; i < 20; i++) {
      client.ping(i);
      assertEquals(1, awaitPingAck(client, i));
      // Measure the interval from the ack, because the server has recorded the ping by then,
      // however delayed it was.
      assertFalse(client.receivesGoAwayBefore(System.nanoTime() + pause.toNanos()), "GOAWAY");
    }
  }

  @ParameterizedTest
  @EnumSource
  void allowsPingsWithoutCalls(Wire wire) throws Exception {
    try (TestTransportServer server = TestTransportServer.open(wire);
        Http2FrameClient client = Http2FrameClient.connect(server)) {
      assertPingsAreAllowed(client, TestTransportServer.MIN_PING_INTERVAL);
    }
  }

  @ParameterizedTest
  @EnumSource
  void allowsPingsDuringCall(Wire wire) throws Exception {
    try (TestTransportServer server = TestTransportServer.open(wire);
        Http2FrameClient client = Http2FrameClient.connect(server)) {
      openCall(client, server);
      assertPingsAreAllowed(client, TestTransportServer.MIN_PING_INTERVAL);
    }
  }

  @Test
  void zeroDisablesServerKeepalive() throws Exception {
    for (Keepalive off :
        List.of(
            new Keepalive(
                TestTransportServer.MIN_PING_INTERVAL, Duration.ofHours(2), Duration.ZERO),
            new Keepalive(
                TestTransportServer.MIN_PING_INTERVAL, Duration.ZERO, Duration.ofSeconds(20)))) {
      try (TestTransportServer server = TestTransportServer.open(Wire.PLAIN, off);
          Http2FrameClient client = Http2FrameClient.connect(server)) {
        client.ping(1);
        assertEquals(1, awaitPingAck(client, 1));
      }
    }
  }

  /** As in etcd, pings far above the allowed rate close the connection. */
  @ParameterizedTest
  @EnumSource
  void pingFloodGetsGoAway(Wire wire) throws Exception {
    try (TestTransportServer server = TestTransportServer.open(wire);
        Http2FrameClient client = Http2FrameClient.connect(server)) {
      client.pings(20);
      assertTooManyPingsGoAway(client.read(Http2FrameClient.GOAWAY));
    }
  }
}
