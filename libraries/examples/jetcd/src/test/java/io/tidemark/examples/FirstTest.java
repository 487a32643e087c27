package io.tidemark.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.tidemark.testkit.TidemarkCluster;
import io.tidemark.testkit.TidemarkClusterExtension;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class FirstTest {
  @RegisterExtension
  static final TidemarkClusterExtension tidemark =
      new TidemarkClusterExtension(TidemarkCluster.builder());

  @Test
  void readsWhatItWrote() throws Exception {
    ByteSequence key = ByteSequence.from("greeting", UTF_8);
    ByteSequence value = ByteSequence.from("hello", UTF_8);
    try (Client client = Client.builder().endpoints(tidemark.clientEndpoints()).build()) {
      client.getKVClient().put(key, value).get();
      assertEquals(value, client.getKVClient().get(key).get().getKvs().get(0).getValue());
    }
  }
}
