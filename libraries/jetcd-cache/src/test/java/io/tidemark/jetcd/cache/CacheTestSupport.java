package io.tidemark.jetcd.cache;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.options.GetOption;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Helpers for the tests of this package. */
final class CacheTestSupport {
  static final long TIMEOUT_SECONDS = 60;

  private CacheTestSupport() {}

  static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  static <T> T join(CompletableFuture<T> future) {
    return future.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
  }

  /** Polls, because the cache has no callback for its revision and its last error. */
  static void awaitTrue(String what, BooleanSupplier condition) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
    while (!condition.getAsBoolean()) {
      assertTrue(System.nanoTime() < deadline, "timed out waiting for " + what);
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
    }
  }

  static void awaitRevision(ListWatchCache cache, long revision) {
    awaitTrue("revision " + revision, () -> cache.snapshot().revision() >= revision);
  }

  /** Reads a prefix from the store at a revision, in the format of {@link #describe}. */
  static List<String> stored(Client client, ByteSequence prefix, long revision) {
    GetOption option = GetOption.builder().isPrefix(true).withRevision(revision).build();
    return describe(join(client.getKVClient().get(prefix, option)).getKvs());
  }

  /** Returns all fields of each key, sorted, because jetcd's KeyValue does not implement equals. */
  static List<String> describe(Collection<KeyValue> kvs) {
    return kvs.stream()
        .map(kv ->
            "%s=%s created %d modified %d version %d lease %d"
                .formatted(
                    kv.getKey(),
                    kv.getValue(),
                    kv.getCreateRevision(),
                    kv.getModRevision(),
                    kv.getVersion(),
                    kv.getLease()))
        .sorted()
        .toList();
  }
}
