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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(60)
final class KeepalivePingTest {
  private static final int ENHANCE_YOUR_CALM = 11;

  private static void openCall(Http2FrameClient client, TestTransportServer server)
      throws Exception {
    client.call("/" + TestTransportServer.NEVER.getFullMethodName());
    assertNotNull(server.pendingReplies.poll(10, TimeUnit.SECONDS), "the call came in");
  }

  private static void assertTooManyPingsGoAway(Frame goAway) {
    // last stream, code, text
    assertEquals(ENHANCE_YOUR_CALM, goAway.payload().byteAt(7));
    assertEquals(ByteString.copyFromUtf8("too_many_pings"), goAway.payload().substring(8));
  }

  /**
   * With the settings of a member, all connections at a time: a ping every 5 s is answered, beside
   * a call and without one; one every second ends the connection. (etcd takes the first for granted
   * and ends at the fourth.)
   */
  @Test
  void allowsPingEveryFiveSecondsButNotEverySecond() throws Exception {
    ExecutorService clients = Executors.newCachedThreadPool();
    try (TestTransportServer plain = TestTransportServer.open(Wire.PLAIN, Keepalive.defaults());
        TestTransportServer tls = TestTransportServer.open(Wire.TLS, Keepalive.defaults())) {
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

  /** Four pings at a rate of one in five seconds; fails at a GOAWAY. */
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

  /** One ping a second; gives how many it took. */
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
    // the server measures the path by pings of its own
    while (!frame.isPingAck()) {
      assertTrue(frame.type() != Http2FrameClient.GOAWAY, "GOAWAY");
      frame = client.read();
    }
    assertEquals(number, frame.payload().byteAt(7));
    return 1;
  }

  /** Twenty pings at the allowed pace: each is acknowledged, no GOAWAY. */
  private static void assertPingsAreAllowed(Http2FrameClient client, Duration pause)
      throws Exception {
    for (int i = 0; i < 20; i++) {
      client.ping(i);
      assertEquals(1, awaitPingAck(client, i));
      // counted from the answer: the server takes a ping in before it answers, however late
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

  /** Pings far faster than allowed end the connection, as etcd does. */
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
