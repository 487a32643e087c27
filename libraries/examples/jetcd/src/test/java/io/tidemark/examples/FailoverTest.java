package io.tidemark.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.tidemark.testkit.TidemarkCluster;
import org.junit.jupiter.api.Test;

class FailoverTest {
  @Test
  void aWriteOutlivesTheLeader() throws Exception {
    try (var cluster = TidemarkCluster.builder().withNodes(3).start();
        var client = Client.builder().endpoints(cluster.clientEndpoints()).build()) {
      var key = ByteSequence.from("greeting", UTF_8);
      client.getKVClient().put(key, ByteSequence.from("hello", UTF_8)).get();
      cluster.awaitLeader().kill();
      assertEquals(1, client.getKVClient().get(key).get().getCount());
    }
  }
}
