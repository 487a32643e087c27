package io.tidemark.jetcd.cache;

import static io.tidemark.jetcd.cache.CacheTestSupport.awaitTrue;
import static io.tidemark.jetcd.cache.CacheTestSupport.bytes;
import static io.tidemark.jetcd.cache.CacheTestSupport.describe;
import static io.tidemark.jetcd.cache.CacheTestSupport.join;
import static io.tidemark.jetcd.cache.CacheTestSupport.stored;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.tidemark.testkit.TidemarkCluster;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Restores or replaces the store below running caches. Each case has only one kind of evidence. */
@Tag("slow")
class CacheRollbackTest {
  /** A running cluster of one member. */
  interface Store extends AutoCloseable {
    URI endpoint();

    void start() throws IOException;

    void stop();

    @Override
    void close();
  }

  /**
   * The writes that a restore loses, those that get the same revisions again, and later ones, with
   * the keys that differ in the end. Each prefix begins with the keys a, m and n, and a page has
   * one key.
   */
  private record Fork(String prefix, String lost, String rewritten, String later, String changed) {}

  private static final List<Fork> FORKS =
      List.of(
          new Fork("/count/", "-m", "_", "_", "m"),
          new Fork("/first-page/", "a=1 z=1", "a=2 z=1", "_", "a"),
          new Fork("/newest-value/", "m=1", "m=2", "_", "m"),
          new Fork("/lost-put/", "m=1", "_", "_", "m"),
          new Fork("/missed-put/", "_", "m=1", "_", "m"),
          new Fork("/lower-version/", "m=1 z=1", "n=1 z=1", "m=2", "m n"),
          new Fork("/higher-version/", "m=1 z=1", "n=1 z=1", "n=2", "m n"),
          new Fork("/create-revision/", "x=1 y=1 z=1", "y=1 x=1 z=1", "x=2", "x y"),
          new Fork("/unknown-put/", "x=1 z=1", "y=1 z=1", "y=2", "x y"),
          new Fork("/unknown-delete/", "x=1 z=1", "y=1 z=1", "-y", "x"));

  /** These show only in a comparison of all keys, which follows a broken stream. */
  private static final List<Fork> HIDDEN_FORKS =
      List.of(
          new Fork("/other-delete/", "z=1 -m", "z=1 -n", "_", "m n"),
          new Fork("/older-value/", "m=1 z=1", "m=2 z=1", "_", "m"));

  private record Observed(String prefix, ListWatchCache cache, List<Set<ByteSequence>> changes) {}

  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private final CallRecorder calls = new CallRecorder();

  Store newStore(Path dataDirectory) throws IOException {
    TidemarkCluster cluster = TidemarkCluster.builder().withDataDirectory(dataDirectory).start();
    return new Store() {
      @Override
      public URI endpoint() {
        return cluster.member(0).clientEndpoint();
      }

      @Override
      public void start() {
        cluster.start();
      }

      @Override
      public void stop() {
        cluster.stop();
      }

      @Override
      public void close() {
        cluster.close();
      }
    };
  }

  @AfterEach
  void closeResources() throws Exception {
    calls.gate.complete(null);
    for (AutoCloseable resource : resources) {
      resource.close();
    }
  }

  @Test
  void findsARestoredStoreThatHasOvertakenTheCacheInTheSameTerm(@TempDir Path directory)
      throws IOException {
    Store store = closing(newStore(directory.resolve("live")));
    Client admin = connect(store);
    List<Fork> forks = Stream.concat(HIDDEN_FORKS.stream(), FORKS.stream()).toList();
    forks.forEach(fork -> write(admin, fork.prefix(), "a=0 m=0 n=0"));
    backUp(store, directory);
    Client before = connect(store);
    forks.forEach(fork -> write(before, fork.prefix(), fork.lost()));
    write(before, "/pages/", "a=1 b=1");
    List<Observed> caches = new ArrayList<>();
    for (Fork fork : HIDDEN_FORKS) {
      calls.watchedMemberId.set(0);
      caches.add(observe(connect(calls, store), fork.prefix(), calls));
      awaitTrue("a watch", () -> calls.watchedMemberId.get() != 0);
    }
    calls.gate = new CompletableFuture<>();

    // The other caches open their first stream after the restore, so none breaks.
    CallRecorder delayed = new CallRecorder();
    for (int i = 1; i <= FORKS.size(); i++) {
      delayed.before("Watch", i, () -> join(calls.gate));
    }
    Client client = connect(delayed, store);
    FORKS.forEach(fork -> caches.add(observe(client, fork.prefix(), delayed)));
    CallRecorder paging = new CallRecorder();
    paging.before("Range", 2, () -> join(calls.gate));
    ListWatchCache listing = build(connect(paging, store), "/pages/");
    CompletableFuture<ListWatchCache.Snapshot> first = new CompletableFuture<>();
    listing.addListener(keys -> first.complete(listing.snapshot()));
    awaitTrue("the second page", () -> paging.count("Range") == 2);

    restore(store, directory);
    Client after = connect(store);
    forks.forEach(fork -> write(after, fork.prefix(), fork.rewritten()));
    write(after, "/pages/", "a=2 b=2");
    forks.forEach(fork -> write(after, fork.prefix(), fork.later()));
    calls.gate.complete(null);

    for (int i = 0; i < forks.size(); i++) {
      assertFollows(after, caches.get(i), forks.get(i).changed());
    }
    assertEquals(stored(after, bytes("/pages/"), 0), describe(join(first).entries().values()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"revision", "term"})
  @Tag("long")
  void findsALower(String number, @TempDir Path directory) throws IOException {
    Store store = closing(newStore(directory.resolve("live")));
    backUp(store, directory);
    write(connect(store), "/p/", "a=1 m=1 z=1 _");
    if (number.equals("term")) {
      store.stop();
      store.start();
    }
    Observed observed = observe(connect(calls, store), "/p/", calls);
    calls.gate = new CompletableFuture<>();

    restore(store, directory);
    Client after = connect(store);
    write(after, "/p/", number.equals("term") ? "a=1 m=2 z=1 _" : "a=1 m=2 z=1");
    calls.gate.complete(null);

    assertFollows(after, observed, "m");
  }

  @Test
  @Tag("long")
  void findsAnotherClusterAtTheSameRevision(@TempDir Path directory) throws IOException {
    Store one = closing(newStore(directory.resolve("one")));
    Store other = closing(newStore(directory.resolve("other")));
    write(connect(one), "/p/", "a=1 m=1 z=1");
    write(connect(other), "/p/", "a=1 m=2 z=1");
    other.stop();
    Observed observed = observe(connect(calls, one, other), "/p/", calls);

    one.stop();
    other.start();

    assertFollows(connect(other), observed, "m");
  }

  private static void assertFollows(Client store, Observed observed, String changed) {
    String prefix = observed.prefix();
    awaitTrue("a change of " + prefix, () -> observed.changes().size() == 2);
    assertEquals(
        Stream.of(changed.split(" ", -1))
            .map(key -> bytes(prefix + key))
            .collect(Collectors.toSet()),
        observed.changes().get(1));
    assertEquals(
        stored(store, bytes(prefix), 0), describe(observed.cache().snapshot().entries().values()));
    awaitTrue("a healthy watch", () -> observed.cache().lastError().isEmpty());
  }

  /** Writes one revision per word: k=v puts, -k deletes, and _ puts a key outside the prefix. */
  private static void write(Client client, String prefix, String writes) {
    for (String write : writes.split(" ", -1)) {
      if (write.startsWith("-")) {
        join(client.getKVClient().delete(bytes(prefix + write.substring(1))));
      } else {
        String key = write.equals("_") ? "outside" : prefix + write.charAt(0);
        join(client.getKVClient().put(bytes(key), bytes(write)));
      }
    }
  }

  private static void backUp(Store store, Path directory) throws IOException {
    store.stop();
    Path live = directory.resolve("live");
    try (Stream<Path> files = Files.walk(live)) {
      for (Path file : files.toList()) {
        Files.copy(file, directory.resolve("backup").resolve(live.relativize(file)));
      }
    }
    store.start();
  }

  private static void restore(Store store, Path directory) throws IOException {
    store.stop();
    Files.move(directory.resolve("live"), directory.resolve("lost"));
    Files.move(directory.resolve("backup"), directory.resolve("live"));
    store.start();
  }

  private Observed observe(Client client, String prefix, CallRecorder recorder) {
    CompletableFuture<Void> listening = new CompletableFuture<>();
    recorder.gate = listening;
    Observed observed = new Observed(prefix, build(client, prefix), new CopyOnWriteArrayList<>());
    observed.cache().addListener(observed.changes()::add);
    listening.complete(null);
    awaitTrue("the first list", () -> observed.changes().size() == 1);
    return observed;
  }

  private ListWatchCache build(Client client, String prefix) {
    return closing(
        ListWatchCache.builder(client, bytes(prefix))
            .pageSize(1)
            .timeout(Duration.ofHours(1))
            .build());
  }

  private Client connect(Store store) {
    return connect(new CallRecorder(), store);
  }

  private Client connect(CallRecorder recorder, Store... stores) {
    List<URI> endpoints = Stream.of(stores).map(Store::endpoint).toList();
    return closing(Client.builder().endpoints(endpoints).interceptor(recorder).build());
  }

  private <T extends AutoCloseable> T closing(T resource) {
    resources.push(resource);
    return resource;
  }
}
