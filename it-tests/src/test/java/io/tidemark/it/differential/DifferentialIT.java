package io.tidemark.it.differential;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.mvccpb.Event;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Product;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Sends the same random requests to a real etcd and to a Tidemark cluster. Each pair of responses
 * must be byte-identical after normalization, or match a {@link KnownDifference}. The {@link
 * WatchResponseScenario} follows on the same clusters. Use {@code -Dit.seed=N} to reproduce a run.
 */
@RequiresEtcd37
class DifferentialIT {
  private static final int MIN_FIELD_USES = 200;
  private static final int MIN_ERROR_HITS = 20;

  private static final List<EtcdError> ERRORS =
      List.of(
          EtcdError.EMPTY_KEY,
          EtcdError.KEY_NOT_FOUND,
          EtcdError.VALUE_PROVIDED,
          EtcdError.LEASE_PROVIDED,
          EtcdError.TOO_MANY_OPS,
          EtcdError.DUPLICATE_KEY,
          EtcdError.INVALID_SORT_OPTION,
          EtcdError.COMPACTED,
          EtcdError.FUTURE_REV,
          EtcdError.NO_SPACE,
          EtcdError.LEASE_NOT_FOUND,
          EtcdError.LEASE_EXIST,
          EtcdError.LEASE_TTL_TOO_LARGE,
          EtcdError.REQUEST_TOO_LARGE,
          EtcdError.CORRUPT);

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  @Test
  @Tag("kv")
  void randomRequestsMatchEtcd() {
    run(Long.getLong("it.seed", 1), 1, 2500, 200);
  }

  @Test
  @Tag("long")
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void randomRequestsCoverEveryFieldAndError() {
    DifferentialRun run = run(Long.getLong("it.seed", System.nanoTime()), 3, 30_000, 3000);
    assertEquals(List.of(), run.rareFields(MIN_FIELD_USES));
    assertEquals(List.of(), run.rareErrors(ERRORS, MIN_ERROR_HITS));
  }

  @CanIgnoreReturnValue
  private DifferentialRun run(long seed, int members, int requests, int revisionsToRead) {
    System.out.println("seed: -Dit.seed=" + seed);
    String[] limits = {
      "--max-txn-ops=" + DifferentialRun.MAX_TXN_OPS,
      "--max-request-bytes=" + DifferentialRun.MAX_REQUEST_BYTES
    };
    ProcessCluster etcd = clustersExtension.start(ClusterSpec.of(1, Product.ETCD).flags(limits));
    ProcessCluster tidemark =
        clustersExtension.startEmbedded(ClusterSpec.of(members, Product.TIDEMARK).flags(limits));
    List<WatchProbe> watches = new ArrayList<>();
    watches.add(watch(etcd.client(0)));
    tidemark.clients().forEach(client -> watches.add(watch(client)));
    ClusterPair clusterPair = new ClusterPair(connections(etcd).get(0), connections(tidemark));
    DifferentialRun run =
        new DifferentialRun(
            clusterPair,
            (action, type) -> {
              alarm(etcd, action, type);
              alarm(tidemark, action, type);
            },
            seed);
    try {
      run.sendRequests(requests);
      run.compareAllRevisions(revisionsToRead);
    } finally {
      System.out.println(run.report());
    }
    assertEquals("", String.join("\n", run.differences()), "seed " + seed);
    assertSameEvents(watches, run.revision(), seed);
    assertAll(
        () -> assertSameWatchResponses(etcd, tidemark),
        () -> WatchResponseScenario.assertProgressCoversPuts(etcd.client(0)),
        () -> tidemark.clients().forEach(WatchResponseScenario::assertProgressCoversPuts));
    return run;
  }

  /** Asserts that every member divides a prompt reader's events into the same responses as etcd. */
  private static void assertSameWatchResponses(ProcessCluster etcd, ProcessCluster tidemark) {
    var expected = WatchResponseScenario.deliveries(etcd.clients()).get(0);
    for (var actual : WatchResponseScenario.deliveries(tidemark.clients())) {
      assertIterableEquals(expected, actual, "watch responses");
    }
  }

  private List<RawGrpcClient> connections(ProcessCluster cluster) {
    List<RawGrpcClient> members = new ArrayList<>();
    for (int i = 0; i < cluster.size(); i++) {
      members.add(clustersExtension.register(RawGrpcClient.connect(cluster.endpoint(i))));
    }
    return members;
  }

  private WatchProbe watch(MemberClient client) {
    WatchProbe probe = clustersExtension.register(client.watch());
    // With a future start revision, etcd's watcher is synced from the start, so no compaction can
    // cancel it.
    probe.create(
        WatchCreateRequest.newBuilder()
            .setKey(GeneratorState.OPEN_END)
            .setRangeEnd(GeneratorState.OPEN_END)
            .setStartRevision(2)
            .build());
    probe.awaitCreated(0);
    return probe;
  }

  /**
   * Asserts that every member delivered the same events as etcd, in the same order. A failure
   * reports the first revision that differs.
   */
  private static void assertSameEvents(List<WatchProbe> watches, long until, long seed) {
    watches.forEach(watch -> watch.awaitRevision(0, until));
    Map<Long, List<Event>> expected = byRevision(watches.get(0));
    System.out.println(expected.size() + " revisions compared");
    for (WatchProbe watch : watches) {
      Map<Long, List<Event>> actual = byRevision(watch);
      expected.forEach((revision, events) ->
          assertEquals(events, actual.get(revision), "revision " + revision + ", seed " + seed));
      assertEquals(watches.get(0).events(0), watch.events(0), "seed " + seed);
    }
  }

  private static Map<Long, List<Event>> byRevision(WatchProbe watch) {
    return watch.events(0).stream()
        .collect(groupingBy(event -> event.getKv().getModRevision(), TreeMap::new, toList()));
  }

  private static void alarm(ProcessCluster cluster, AlarmAction action, AlarmType type) {
    AlarmRequest request =
        AlarmRequest.newBuilder().setAction(action).setAlarm(type).setMemberID(1).build();
    cluster.client(0).alarm(request).orThrow();
  }
}
