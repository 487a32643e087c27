package io.tidemark.it.ageing;

import static io.tidemark.it.ageing.AgeingCluster.MEMBERS;
import static io.tidemark.it.ageing.AgeingCluster.TIMEOUT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.api.etcdserverpb.LeaseLeasesRequest;
import io.tidemark.api.logpb.InternalRaftRequest.KindCase;
import io.tidemark.it.backup.ArchiveFixture;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.tools.client.MemberMetrics;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToIntFunction;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Repeats each {@link Action} while the live data stays the same. Every member must hold as much of
 * each {@link Resource} at the end as after the first third. {@code -Dit.actions=KEY,LEASE} selects
 * actions, and {@code -Dit.minutes=N} limits the long test.
 */
@ResourceIntensive
final class AgeingIT {
  private static final String SELECTED = System.getProperty("it.actions", "");
  private static final Duration SETTLE_TIMEOUT = Duration.ofSeconds(90);
  private static final String CALLS = "grpc_server_started_total{";
  private static final Pattern PEER_LABEL =
      Pattern.compile("(?:peer|To|From)=\"(\\p{XDigit}{8,})\"");

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();
  @TempDir Path directory;
  private final AtomicLong numbers = new AtomicLong();

  @Test
  @Tag("operations")
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void staysLevel() throws IOException {
    age(action -> action.fewTimes, Duration.ofDays(1));
  }

  @Test
  @Tag("long")
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void staysLevelForAYear() throws IOException {
    age(action -> action.timesPerYear, Duration.ofMinutes(Long.getLong("it.minutes", 60)));
  }

  /** Each action gets an equal share of the time that is left. */
  private void age(ToIntFunction<Action> times, Duration limit) throws IOException {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "it measures a JVM and RocksDB");
    ArchiveFixture archive =
        ArchiveFixture.create(directory.resolve("archive").toString(), directory);
    AgeingCluster cluster = clusters.register(new AgeingCluster(archive));
    List<Action> actions =
        Stream.of(Action.values())
            .filter(action ->
                SELECTED.isEmpty() || List.of(SELECTED.split(",")).contains(action.name()))
            .toList();
    long end = System.nanoTime() + limit.toNanos();
    List<String> grown = new ArrayList<>();
    for (Action action : actions) {
      long thirdNanos = (end - System.nanoTime()) / (actions.size() - actions.indexOf(action)) / 3;
      grown.addAll(age(cluster, action, times.applyAsInt(action) / 3, thirdNanos));
    }
    assertEquals(List.of(), grown);
    if (SELECTED.isEmpty()) {
      assertEveryRpcWasCalled(cluster);
      assertEquals(
          List.of(KindCase.RAISE_FEATURE_LEVEL, KindCase.STANDBY, KindCase.KIND_NOT_SET),
          Stream.of(KindCase.values()).filter(kind -> Action.repeating(kind).isEmpty()).toList());
    }
  }

  /** Returns descriptions of what has grown. */
  private List<String> age(AgeingCluster cluster, Action action, int third, long thirdNanos) {
    ClusterActions.makeLeader(cluster, 0);
    if (action.isAuthenticated()) {
      cluster.setAuthEnabled(true);
    }
    long times = repeat(cluster, action, third, thirdNanos);
    List<Map<Resource, Long>> before = measure(cluster);
    times += repeat(cluster, action, 2 * third, 2 * thirdNanos);

    // Files are deleted, connections closed and idle threads ended in the background.
    long deadline = System.nanoTime() + SETTLE_TIMEOUT.toNanos();
    List<Map<Resource, Long>> after;
    do {
      after = measure(cluster);
    } while (!growth(action, before, after).isEmpty() && System.nanoTime() < deadline);
    for (int member : MEMBERS) {
      System.out.printf(
          "%s x %d, m%d%n  %s%n  %s%n",
          action, times, member, before.get(member), after.get(member));
    }
    if (action.isAuthenticated()) {
      cluster.setAuthEnabled(false);
    }
    return growth(action, before, after);
  }

  /** Returns how often the action was performed, which is fewer times if its time has run out. */
  private long repeat(AgeingCluster cluster, Action action, int times, long nanos) {
    long first = numbers.get();
    long deadline = System.nanoTime() + nanos;
    AtomicLong left = new AtomicLong(times);
    Runnable client =
        () -> {
          do {
            action.body.accept(cluster, numbers.getAndIncrement());
          } while (left.decrementAndGet() >= action.clients && System.nanoTime() < deadline);
        };
    Stream.generate(() -> CompletableFuture.runAsync(client, task -> new Thread(task).start()))
        .limit(action.clients)
        .toList()
        .forEach(CompletableFuture::join);
    return numbers.get() - first;
  }

  private static List<Map<Resource, Long>> measure(AgeingCluster cluster) {
    ClusterActions.makeLeader(cluster, 0);
    LeaseLeasesRequest leases = LeaseLeasesRequest.getDefaultInstance();
    Await.until(
        "the abandoned leases to expire",
        TIMEOUT,
        () -> cluster.root(0).lease().leaseLeases(leases).getLeasesCount() == 1);
    Await.until("the series of removed members to end", TIMEOUT, () -> !hasRemovedPeer(cluster));
    cluster.compact();
    cluster.root(0).put("k", "v").orThrow();
    return MEMBERS.stream()
        .map(member ->
            CompletableFuture.supplyAsync(
                () -> Resource.measure(cluster, member), task -> new Thread(task).start()))
        .toList()
        .stream()
        .map(CompletableFuture::join)
        .toList();
  }

  private static boolean hasRemovedPeer(AgeingCluster cluster) {
    List<Long> members = MEMBERS.stream().map(cluster::id).toList();
    return MEMBERS.stream()
        .flatMap(member -> cluster.processes.metrics(member).names().stream())
        .flatMap(series -> PEER_LABEL.matcher(series).results())
        .anyMatch(label -> !members.contains(Long.parseUnsignedLong(label.group(1), 16)));
  }

  private static List<String> growth(
      Action action, List<Map<Resource, Long>> before, List<Map<Resource, Long>> after) {
    List<String> grown = new ArrayList<>();
    for (int member : MEMBERS) {
      for (Resource resource : Resource.values()) {
        long first = before.get(member).getOrDefault(resource, 0L);
        long last = after.get(member).getOrDefault(resource, 0L);
        if (last > first + resource.slack) {
          grown.add("%s: %s of m%d from %d to %d".formatted(action, resource, member, first, last));
        }
      }
    }
    return grown;
  }

  /** A member has a series for each method that it has registered, even if it was never called. */
  private static void assertEveryRpcWasCalled(AgeingCluster cluster) {
    MemberMetrics metrics = cluster.processes.metrics(0);
    List<String> methods = metrics.names().stream().filter(name -> name.startsWith(CALLS)).toList();
    assertFalse(methods.isEmpty());
    assertEquals(List.of(), methods.stream().filter(name -> metrics.get(name) < 5).toList());
  }
}
