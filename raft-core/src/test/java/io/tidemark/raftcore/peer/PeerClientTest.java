package io.tidemark.raftcore.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.codahale.metrics.MetricRegistry;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.tidemark.raftcore.metrics.PeerMetrics;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PeerClientTest {
  /** An open channel keeps gRPC's shared event loops alive after the member has stopped. */
  @Test
  void channelsOpenedBeforeDuringAndAfterCloseAreTerminated() throws InterruptedException {
    PeerRpcMethods methods = new PeerRpcMethods(UUID.randomUUID());
    List<ManagedChannel> opened = new ArrayList<>();
    List<PeerClient> closeWhileOpening = new ArrayList<>();
    PeerClient client =
        new PeerClient(
            methods,
            peerId -> {
              ManagedChannel channel =
                  NettyChannelBuilder.forAddress("127.0.0.1", 1).usePlaintext().build();
              opened.add(channel);
              closeWhileOpening.forEach(PeerClient::close);
              return channel;
            },
            new ReverseStreamRegistry(methods, "1", peerId -> true, Duration.ofSeconds(1)),
            new PeerMetrics(new MetricRegistry(), "1"));

    client.channel("2");
    closeWhileOpening.add(client);
    client.channel("3");
    closeWhileOpening.clear();
    client.channel("4");

    assertEquals(3, opened.size());
    for (ManagedChannel channel : opened) {
      assertTrue(channel.awaitTermination(30, TimeUnit.SECONDS), channel::toString);
    }
  }
}
