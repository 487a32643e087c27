package io.tidemark.testkit;

import static io.tidemark.testkit.StringKvClient.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.etcd.jetcd.KV;
import io.etcd.jetcd.common.exception.CompactedException;
import io.etcd.jetcd.options.WatchOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A compaction is acknowledged only after the members that keep up have applied it. */
@Timeout(120)
@Tag("slow")
class WatchAfterCompactionTest {
  @Test
  void aDistantFollowerRejectsTheWatchAndAFrozenOneIsNotAwaited() throws Exception {
    try (TidemarkCluster cluster =
        TidemarkCluster.builder()
            .withNodes(3)
            .withAdditionalArgs("--election-timeout=8000")
            .start()) {
      TidemarkMember leader = cluster.awaitLeader();
      TidemarkMember distant = cluster.member((leader.index() + 1) % 3);
      cluster.relayNetwork.delay(leader.index(), distant.index(), () -> Duration.ofMillis(100));
      try (StringKvClient watcher = StringKvClient.connect(distant)) {
        for (TidemarkMember member : cluster.members()) {
          try (StringKvClient writer = StringKvClient.connect(member)) {
            KV kv = writer.client.getKVClient();
            long first = kv.put(bytes("k"), bytes("1")).get().getHeader().getRevision();
            writer.put("k", "2");
            assertEquals(List.of("2"), watcher.get("k"));
            kv.compact(first + 1).get();
            CompletableFuture<Object> outcome = new CompletableFuture<>();
            watcher
                .client
                .getWatchClient()
                .watch(
                    bytes("k"),
                    WatchOption.builder().withRevision(first).build(),
                    outcome::complete,
                    (Throwable error) -> outcome.complete(error));
            assertInstanceOf(CompactedException.class, outcome.get());
          }
        }
      }

      // A wait of two seconds for each of these would exceed the timeout of the test.
      distant.pause();
      try (StringKvClient writer = StringKvClient.connect(leader)) {
        KV kv = writer.client.getKVClient();
        for (int i = 0; i < 61; i++) {
          kv.compact(kv.put(bytes("k"), bytes("3")).get().getHeader().getRevision()).get();
        }
      }
    }
  }
}
