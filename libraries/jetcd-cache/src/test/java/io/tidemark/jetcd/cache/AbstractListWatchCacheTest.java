package io.tidemark.jetcd.cache;

import static io.tidemark.jetcd.cache.CacheTestSupport.awaitRevision;
import static io.tidemark.jetcd.cache.CacheTestSupport.awaitTrue;
import static io.tidemark.jetcd.cache.CacheTestSupport.bytes;
import static io.tidemark.jetcd.cache.CacheTestSupport.describe;
import static io.tidemark.jetcd.cache.CacheTestSupport.join;
import static io.tidemark.jetcd.cache.CacheTestSupport.stored;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.etcd.jetcd.Auth;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.auth.Permission;
import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdException;
import io.etcd.jetcd.options.DeleteOption;
import io.tidemark.jetcd.cache.ListWatchCache.Snapshot;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The behavior of the cache with one healthy member of Tidemark or etcd. */
abstract class AbstractListWatchCacheTest {
  private static final ByteSequence PREFIX = bytes("/p/");
  private static final String MEBIBYTE = "x".repeat(1 << 20);

  private record Change(Set<ByteSequence> keys, Snapshot snapshot, String thread) {}

  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private final CallRecorder calls = new CallRecorder();
  private final List<Change> changes = new CopyOnWriteArrayList<>();
  private Client admin;

  abstract List<URI> endpoints();

  abstract boolean supportsCoalescing();

  @BeforeEach
  void deleteAllKeys() {
    admin = connect(Client.builder());
    join(admin.getKVClient().delete(bytes("/"), DeleteOption.builder().isPrefix(true).build()));
  }

  @AfterEach
  void closeResources() throws Exception {
    for (AutoCloseable resource : resources) {
      resource.close();
    }
  }

  @Test
  void listsAllPagesAtOneRevision() {
    long listed = putAll("a", "b", "c", "d", "e");
    calls.before("Range", 2, () -> put("/p/e", "changed"));
    CompletableFuture<Void> checked = new CompletableFuture<>();
    calls.before("Watch", 1, () -> join(checked));

    ListWatchCache cache = start(builder().pageSize(2));

    assertEquals(listed, cache.snapshot().revision());
    assertMatchesStore(cache.snapshot());
    checked.complete(null);
    awaitRevision(cache, listed + 1);
    // Three pages, and two reads each to verify the list and the new watch.
    assertEquals(7, calls.count("Range"));
    assertMatchesStore(cache.snapshot());
  }

  @Test
  void restartsTheListIfItsRevisionIsCompacted() {
    long first = putAll("a", "b", "c", "d", "e");
    calls.before("Range", 2, () -> compact(delete("/p/a")));

    ListWatchCache cache = start(builder().pageSize(2));

    assertEquals(first + 1, cache.snapshot().revision());
    assertEquals(keys("b", "c", "d", "e"), cache.snapshot().entries().keySet());
    awaitRevision(cache, putAll("f"));
    assertEquals(List.of(2, 8), List.of(calls.lists.get(), calls.count("Range")));
  }

  @Test
  void getsPastResponsesAboveTheMaximumMessageSize() {
    String value = "x".repeat(10_000);
    Stream.of("a", "b", "c", "d").forEach(key -> put("/p/" + key, value));
    long listed = put("/p/e", value);
    calls.before(
        "Watch", 1, () -> Stream.of("a", "b", "c").forEach(key -> put("/p/" + key, value + "y")));
    Client client = connect(Client.builder().maxInboundMessageSize(25_000).interceptor(calls));

    ListWatchCache cache = start(ListWatchCache.builder(client, PREFIX));

    awaitRevision(cache, listed + 3);
    assertMatchesStore(cache.snapshot());
  }

  @Test
  void reportsTheDifferenceAfterACompaction() {
    putAll("unchanged", "updated", "deleted");
    CompletableFuture<Void> listening = new CompletableFuture<>();
    calls.before(
        "Watch",
        1,
        () -> {
          join(listening);
          putAll("updated", "created", "transient");
          delete("/p/transient");
          compact(delete("/p/deleted"));
        });
    ListWatchCache cache = start(builder());
    record(cache);
    listening.complete(null);

    awaitTrue("the relist", () -> changes.size() == 2);

    assertEquals(keys("unchanged", "updated", "deleted"), changes.get(0).keys());
    assertEquals(keys("updated", "created", "deleted"), changes.get(1).keys());
    assertMatchesStore(changes.get(1).snapshot());
    awaitTrue("the next watch", () -> cache.lastError().isEmpty());
  }

  @Test
  void callsListenersOnItsOwnThreadAndKeepsSnapshotsImmutable() {
    ListWatchCache cache = start(builder());
    cache.addListener(keys -> {
      throw new IllegalStateException("thrown by the test");
    });
    record(cache);
    awaitTrue("the first call", () -> changes.size() == 1);
    putAll("a");
    awaitTrue("the put", () -> changes.size() == 2);
    delete("/p/a");
    awaitTrue("the delete", () -> changes.size() == 3);

    assertEquals(
        List.of(keys(), keys("a"), keys("a")), changes.stream().map(Change::keys).toList());
    for (Change change : changes) {
      assertMatchesStore(change.snapshot());
      assertEquals("jetcd-cache-/p/", change.thread());
    }
    Map<ByteSequence, KeyValue> entries = changes.get(1).snapshot().entries();
    assertThrows(UnsupportedOperationException.class, entries::clear);
    Map.Entry<ByteSequence, KeyValue> entry = entries.entrySet().iterator().next();
    assertThrows(UnsupportedOperationException.class, () -> entry.setValue(entry.getValue()));
  }

  @Test
  void followsTheRevisionWhileItsKeysDoNotChange() {
    ListWatchCache cache = start(builder().timeout(Duration.ofMillis(500)));
    int lists = calls.lists.get();

    awaitTrue("a replaced stream, since the store is idle", () -> calls.count("Watch") >= 2);
    awaitRevision(cache, put("/other", "v"));

    assertEquals(lists, calls.lists.get());
    cache.close();
    awaitTrue("the end of all streams", () -> calls.openCalls.get() == 0);
  }

  @Test
  void resumesAfterASlowListenerHasFilledTheBuffer() {
    ListWatchCache cache = start(builder());
    // A listener that blocks before the watch is open would leave the buffer empty.
    awaitRevision(cache, put("/p/large", "first"));
    CompletableFuture<Void> blocked = new CompletableFuture<>();
    CompletableFuture<Void> released = new CompletableFuture<>();
    cache.addListener(keys -> {
      blocked.complete(null);
      join(released);
    });
    join(blocked);
    for (int i = 1; i <= 17; i++) {
      int written = i;
      put("/p/large", MEBIBYTE);
      awaitTrue("event " + i, () -> calls.events.get() == 1 + written);
    }
    long last = put("/p/large", "small");

    released.complete(null);

    awaitRevision(cache, last);
    assertMatchesStore(cache.snapshot());
    assertEquals(List.of(1, 2), List.of(calls.lists.get(), calls.count("Watch")));
  }

  @Test
  void coalescesEventsIfTheServerCan() {
    long listed = putAll("a");
    calls.before("Watch", 1, () -> putAll("a", "b", "a", "b", "a"));
    List<URI> endpoints = endpoints();
    ClientBuilder builder = ListWatchCache.withCoalescing(Client.builder().endpoints(endpoints));

    ListWatchCache cache =
        start(
            ListWatchCache.builder(connect(builder.interceptor(calls)), PREFIX)
                .timeout(Duration.ofMinutes(1)));

    awaitRevision(cache, listed + 5);
    assertMatchesStore(cache.snapshot());
    awaitTrue("the event count", () -> calls.events.get() == (supportsCoalescing() ? 2 : 5));
    assertEquals(1, calls.lists.get());
  }

  @Test
  void cachesAWholeNamespace() {
    put("/outside", "v");
    putAll("a", "b", "c");
    Client client = connect(Client.builder().namespace(PREFIX));

    ListWatchCache cache = start(ListWatchCache.builder(client, ByteSequence.EMPTY).pageSize(2));
    awaitRevision(cache, delete("/p/b"));

    assertEquals(Set.of(bytes("a"), bytes("c")), cache.snapshot().entries().keySet());
  }

  @Test
  void reportsAuthErrorsAndRecoversFromThem() {
    Auth root = enableAuth();
    ListWatchCache wrongPassword = build(ListWatchCache.builder(login("app", "wrong"), PREFIX));
    ListWatchCache cache =
        build(ListWatchCache.builder(login("app", "app"), PREFIX).timeout(Duration.ofSeconds(1)));
    assertEquals(ErrorCode.INVALID_ARGUMENT, syncFailure(wrongPassword));
    assertEquals(ErrorCode.PERMISSION_DENIED, syncFailure(cache));

    join(root.roleGrantPermission(bytes("app"), PREFIX, bytes("/p0"), Permission.Type.READ));
    awaitTrue("the first list", () -> cache.snapshot().revision() > 0);
    join(cache.synced());

    // This invalidates the token, which the next stream needs.
    join(root.userChangePassword(bytes("app"), bytes("app")));
    int watches = calls.count("Watch");
    awaitTrue("two more streams", () -> calls.count("Watch") >= watches + 2);
    admin = login("root", "root");
    awaitRevision(cache, putAll("a"));
    awaitTrue("a healthy watch", () -> cache.lastError().isEmpty());
  }

  @Test
  void runsTheExamplesOfTheGuide() throws Exception {
    put("/wanted/a", "1");
    put("/wanted/b", "2");
    Client client = admin;

    ByteSequence prefix = ByteSequence.from("/wanted/", UTF_8);
    ListWatchCache cache = ListWatchCache.builder(client, prefix).build();
    cache.synced().get(30, TimeUnit.SECONDS);

    ListWatchCache.Snapshot snapshot = cache.snapshot();
    KeyValue a = snapshot.entries().get(ByteSequence.from("/wanted/a", UTF_8));

    assertEquals(Optional.of(bytes("1")), Optional.ofNullable(a).map(KeyValue::getValue));

    KV kv = client.getKVClient();
    ReconcileQueue<ByteSequence> queue =
        new ReconcileQueue<>(
            4,
            key -> {
              ByteSequence target =
                  ByteSequence.from("/actual/", UTF_8).concat(key.substring(prefix.size()));
              KeyValue wanted = cache.snapshot().entries().get(key);
              if (wanted == null) {
                kv.delete(target).get(10, TimeUnit.SECONDS);
              } else {
                kv.put(target, wanted.getValue()).get(10, TimeUnit.SECONDS);
              }
            });
    cache.addListener(queue::addAll);

    resources.push(cache);
    resources.push(queue);
    ListWatchCache actual = start(ListWatchCache.builder(client, bytes("/actual/")));
    awaitTrue("both copies", () -> values(actual).equals(Set.of("/actual/a=1", "/actual/b=2")));
    delete("/wanted/a");
    put("/wanted/b", "3");
    awaitTrue("the changes", () -> values(actual).equals(Set.of("/actual/b=3")));
  }

  private static Set<String> values(ListWatchCache cache) {
    return cache.snapshot().entries().values().stream()
        .map(kv -> kv.getKey() + "=" + kv.getValue())
        .collect(Collectors.toSet());
  }

  private Auth enableAuth() {
    Auth auth = admin.getAuthClient();
    for (ByteSequence name : List.of(bytes("root"), bytes("app"))) {
      join(auth.userAdd(name, name));
      join(auth.roleAdd(name));
      join(auth.userGrantRole(name, name));
    }
    join(auth.authEnable());
    Auth root = login("root", "root").getAuthClient();
    resources.push(() -> join(root.authDisable()));
    return root;
  }

  private Client login(String user, String password) {
    return connect(Client.builder().user(bytes(user)).password(bytes(password)).interceptor(calls));
  }

  private static ErrorCode syncFailure(ListWatchCache cache) {
    Throwable error = assertThrows(CompletionException.class, () -> join(cache.synced()));
    assertInstanceOf(EtcdException.class, cache.lastError().orElseThrow());
    return assertInstanceOf(EtcdException.class, error.getCause()).getErrorCode();
  }

  private Client connect(ClientBuilder builder) {
    Client client = builder.endpoints(endpoints()).build();
    resources.push(client);
    return client;
  }

  private ListWatchCache.Builder builder() {
    return ListWatchCache.builder(connect(Client.builder().interceptor(calls)), PREFIX)
        .timeout(Duration.ofMinutes(1));
  }

  private ListWatchCache build(ListWatchCache.Builder builder) {
    ListWatchCache cache = builder.build();
    resources.push(cache);
    return cache;
  }

  private ListWatchCache start(ListWatchCache.Builder builder) {
    ListWatchCache cache = build(builder);
    join(cache.synced());
    return cache;
  }

  private void record(ListWatchCache cache) {
    cache.addListener(
        keys -> changes.add(new Change(keys, cache.snapshot(), Thread.currentThread().getName())));
  }

  private void assertMatchesStore(Snapshot snapshot) {
    assertEquals(stored(admin, PREFIX, snapshot.revision()), describe(snapshot.entries().values()));
  }

  private static Set<ByteSequence> keys(String... names) {
    return Stream.of(names).map(name -> bytes("/p/" + name)).collect(Collectors.toSet());
  }

  private long putAll(String... names) {
    long revision = 0;
    for (String name : names) {
      revision = put("/p/" + name, "v");
    }
    return revision;
  }

  private long put(String key, String value) {
    return join(admin.getKVClient().put(bytes(key), bytes(value))).getHeader().getRevision();
  }

  private long delete(String key) {
    return join(admin.getKVClient().delete(bytes(key))).getHeader().getRevision();
  }

  private void compact(long revision) {
    join(admin.getKVClient().compact(revision));
  }
}
