package io.tidemark.server.service;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.api.tidemarkpb.ClientUsage;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.ClientRegistry;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ClientUsageSamplerTest {
  private final ClientRegistry clients = new ClientRegistry();
  private final AtomicLong nanos = new AtomicLong();
  private final ClientUsageSampler sampler = new ClientUsageSampler(clients, nanos::get);

  private ClientAccount user(String name) {
    return clients.user(name, any -> true);
  }

  private List<ClientUsage> sampleAfter(long millis) {
    nanos.addAndGet(millis * 1_000_000);
    return sampler.sample();
  }

  @Test
  void aClientThatIsBusyNowOutranksLargeTotals() {
    for (int i = 0; i < 30; i++) {
      user("old" + i).add(Usage.REQUESTS, 1_000_000 + i);
    }
    user("new").add(Usage.REQUESTS, 1);
    assertEquals(
        IntStream.range(0, 20).mapToObj(i -> "user:old" + (29 - i)).toList(),
        sampleAfter(1000).stream().map(ClientUsage::getName).toList());

    user("new").add(Usage.REQUESTS, 10);
    user("new").add(Usage.RECEIVED_BYTES, 400);
    user("new").add(Usage.SENT_BYTES, 600);
    user("new").add(Usage.REJECTIONS, 2);
    user("new").add(Usage.QUEUE_NANOS, 30_000_000);
    user("old0").add(Usage.VICTIM_WATCHERS, 1);
    List<ClientUsage> sample = sampleAfter(2000);
    assertEquals(
        ClientUsage.newBuilder()
            .setName("user:new")
            .setActivity(500 + 6 * 1024)
            .setRequestsPerSecond(5)
            .setReceivedBytesPerSecond(200)
            .setSentBytesPerSecond(300)
            .setRejectionsPerSecond(1)
            .setQueueMillis(3)
            .setRequests(11)
            .setRejections(2)
            .build(),
        sample.get(0));
    assertEquals(
        ClientUsage.newBuilder().setName("user:old0").setRequests(1_000_000).setVictims(1).build(),
        sample.get(1));
    assertEquals(20, sample.size());
  }

  @Test
  void concurrentObserversShareASample() {
    user("a").add(Usage.REQUESTS, 1);
    List<ClientUsage> first = sampleAfter(500);
    user("a").add(Usage.REQUESTS, 3);
    assertEquals(first, sampleAfter(499));
    assertEquals(6, sampleAfter(1).get(0).getRequestsPerSecond());
  }

  @Test
  void omitsUnusedAndClosedConnections() {
    var unused = clients.openConnection(null);
    ClientAccount closed = clients.openConnection(null);
    closed.add(Usage.REQUESTS, 1);
    clients.close(closed);
    assertEquals(List.of(), sampleAfter(1000));
  }
}
