package io.tidemark.it.kv;

import static io.tidemark.it.kv.Attack.READ_ALL;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.Message;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.MemberMetrics;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.PortAllocator;
import java.net.URI;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests that a client that sends more than a small member can hold waits, and that another client
 * is served meanwhile.
 */
@Tag("long")
@ResourceIntensive
final class ClientShareIT {
  private static final ClusterSpec SMALL_MEMBER =
      ClusterSpec.of(1).flags("--memory-bytes=536870912");
  private static final int KEYS = 2000;

  /** What the noisy client repeats, and over how many concurrent calls. */
  enum Load {
    LARGE_PUTS(600, Attacker.put("attacker/k", 100_000)),
    SMALL_PUTS(3000, Attacker.put("attacker/k", 30_000)),
    TINY_PUTS(8000, Attacker.put("attacker/k", 1)),
    POINT_READS(8000, Attacker.get("attacker/k")),
    SCANS(3000, Attacker.scan());

    final int calls;
    final Message request;

    Load(int calls, Message request) {
      this.calls = calls;
      this.request = request;
    }
  }

  @ParameterizedTest
  @EnumSource
  void oneConnectionCannotShutOutAnother(Load load) {
    try (ProcessCluster cluster = SMALL_MEMBER.start();
        Attack noisy = new Attack(cluster.member(0).spec().clientPort(), 1, null)) {
      run(load, noisy, cluster.client(0));
      assertEquals(0, cluster.metrics(0).get(rejections("127.0.0.1")));
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"LARGE_PUTS", "SCANS"})
  void userGetsOneShareOverManyConnections(Load load) throws Exception {
    URI metricsUrl = URI.create("http://127.0.0.1:" + PortAllocator.allocate());
    try (ProcessCluster cluster =
        SMALL_MEMBER.flags("--listen-metrics-urls=" + metricsUrl, "--metrics-name-users").start()) {
      FairnessIT.enableAuth(cluster.client(0), Attacker.USER);
      String token = FairnessIT.login(cluster.client(0), Attacker.USER);
      try (Attack noisy = new Attack(cluster.member(0).spec().clientPort(), 200, token)) {
        for (var channel : noisy.channels) {
          var first = KVGrpc.newBlockingStub(channel).range(Attacker.get("attacker/k"));
        }
        run(load, noisy, cluster.client(0).login("root", "root"));
      }
      MemberMetrics metrics = MemberMetrics.of(metricsUrl);
      assertEquals(0, metrics.get(rejections("user:" + Attacker.USER)));
      assertEquals(0, metrics.get(rejections("user:root")));
    }
  }

  private static void run(Load load, Attack noisy, MemberClient quiet) {
    Attacker.writeScannedKeys(quiet, KEYS);
    var method =
        load.request instanceof PutRequest ? KVGrpc.getPutMethod() : KVGrpc.getRangeMethod();
    noisy.keepOpen(load.calls, method, load.request, READ_ALL);
    Await.until("responses", Duration.ofMinutes(2), () -> noisy.progress().completed() > 100);
    for (int i = 0; i < 100; i++) {
      quiet.put("quiet", "v" + i).orThrow();
      assertEquals("v" + i, quiet.get("quiet").orThrow().getKvs(0).getValue().toStringUtf8());
      assertEquals(KEYS, quiet.range(Attacker.scan()).orThrow().getCount());
    }
    assertEquals(Set.of(), noisy.errors);
  }

  private static String rejections(String client) {
    return "tidemark_client_rejections_total{client=\"" + client + "\"}";
  }
}
