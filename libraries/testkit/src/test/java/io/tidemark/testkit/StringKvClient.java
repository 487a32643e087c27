package io.tidemark.testkit;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.options.GetOption;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** A jetcd wrapper with UTF-8 string keys and values. */
final class StringKvClient implements AutoCloseable {
  final Client client;

  private StringKvClient(Client client) {
    this.client = client;
  }

  static StringKvClient connect(List<URI> endpoints) {
    return new StringKvClient(Client.builder().endpoints(endpoints).build());
  }

  static StringKvClient connect(TidemarkMember member) {
    return connect(List.of(member.clientEndpoint()));
  }

  static StringKvClient connect(TidemarkCluster cluster) {
    return connect(cluster.clientEndpoints());
  }

  /** Writes a key through one member. */
  static void write(TidemarkMember member, String key, String value) throws Exception {
    try (StringKvClient client = connect(member)) {
      client.put(key, value);
    }
  }

  /** Reads a key through one member. */
  static List<String> read(TidemarkMember member, String key) throws Exception {
    try (StringKvClient client = connect(member)) {
      return client.get(key);
    }
  }

  static ByteSequence bytes(String text) {
    return ByteSequence.from(text, StandardCharsets.UTF_8);
  }

  void put(String key, String value) throws Exception {
    client.getKVClient().put(bytes(key), bytes(value)).get(30, TimeUnit.SECONDS);
  }

  CompletableFuture<List<String>> getAsync(String key, boolean serializable) {
    return client
        .getKVClient()
        .get(bytes(key), GetOption.builder().withSerializable(serializable).build())
        .thenApply(response -> response.getKvs().stream().map(KeyValue::getValue).toList())
        .thenApply(values -> values.stream().map(v -> v.toString(StandardCharsets.UTF_8)).toList());
  }

  List<String> get(String key) throws Exception {
    return getAsync(key, false).get(30, TimeUnit.SECONDS);
  }

  List<String> getSerializable(String key) throws Exception {
    return getAsync(key, true).get(30, TimeUnit.SECONDS);
  }

  @Override
  public void close() {
    client.close();
  }
}
