package io.tidemark.it.security.rpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.MethodDescriptor;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Cgroup;
import io.tidemark.tools.process.MemberProcess;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.ToIntFunction;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Attacks the memory of a member in a cgroup of 512 MiB, with and without a login and a quorum. The
 * member must survive, serve root meanwhile, and end with the heap that it started with.
 *
 * <p>In the long test, the four situations take the attacks in turn; with {@code
 * -Dattack.stride=1}, each takes all. {@code -Dattack.filter=REGEX} selects attacks by name, and
 * {@code -Dattack.rounds=N} sets their size.
 */
@ResourceIntensive
final class RequestMemoryIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final long MIB = 1 << 20;

  /** Enough to fill the heap with one attack. */
  private static final int FULL_ROUNDS = 40;

  /** One attack for each way in which a request has exhausted a member. */
  private static final Pattern REGRESSIONS =
      Pattern.compile(
          String.join(
              "|",
              "KV/Range large key GRPC_GZIP (ABANDONED|CANCELLED)",
              "KeepAlive (unknown fields GRPC COMPLETED|small GRPC ABANDONED)",
              "Watch/Watch small GRPC ABANDONED",
              "Txn (1000000 success GRPC COMPLETED|tree success.* GRPC CANCELLED)",
              "Put (small GRPC CANCELLED|headers HTTP_1 ABANDONED)"));

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();
  private final EventLoopGroup eventLoops =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private ProcessCluster cluster;
  private MemberClient root;

  @BeforeEach
  void start() {
    List<Cgroup> cgroups = new ArrayList<>();
    try {
      cgroups.add(clusters.register(Cgroup.withMemoryLimit(512 * MIB)));
    } catch (IOException e) {
      System.out.println("only the heap is limited, because there is no cgroup: " + e);
    }
    Iterator<Cgroup> first = cgroups.iterator();
    cluster =
        clusters.register(
            ClusterSpec.of(2)
                .flags(
                    "--memory-bytes=" + 512 * MIB,
                    "--bcrypt-cost=4",
                    "--auth-token-ttl=86400",
                    "--quota-backend-bytes=-1")
                .startAfter(member -> first.forEachRemaining(member::setCgroup)));
    MemberClient client = cluster.client(0).withTimeout(TIMEOUT);
    TestUsers.setUp(client.channel());
    var granted =
        client
            .auth()
            .userGrantRole(
                AuthUserGrantRoleRequest.newBuilder()
                    .setUser("unpermitted")
                    .setRole("root")
                    .build());
    var enabled = client.auth().authEnable(AuthEnableRequest.getDefaultInstance());
    root = client.login("root", "root-pw");
  }

  @AfterEach
  void stop() {
    var unused = eventLoops.shutdownGracefully(0, 0, TimeUnit.SECONDS);
  }

  @Test
  @Timeout(600)
  @Tag("security")
  void memberSurvivesTheKnownAttacks() throws Exception {
    String administrator = login("unpermitted");
    cluster.kill(1);
    attack(
        administrator, attack -> REGRESSIONS.matcher(attack.toString()).find() ? FULL_ROUNDS : 0);
  }

  /** Without a quorum nothing can change, so the attacker may have the root role. */
  @Tag("long")
  @Timeout(7200)
  @ParameterizedTest
  @CsvSource({"'', true", "permitted, true", "'', false", "unpermitted, false"})
  void memberSurvivesEveryAttackOnEveryMethod(String user, boolean quorum) throws Exception {
    String token = user.isEmpty() ? "" : login(user);
    if (!quorum) {
      cluster.kill(1);
    }
    Pattern filter = Pattern.compile(System.getProperty("attack.filter", ""));
    int rounds = Integer.getInteger("attack.rounds", 1);
    int stride = Integer.getInteger("attack.stride", 4);
    AtomicInteger turn = new AtomicInteger((quorum ? 0 : 2) + (user.isEmpty() ? 0 : 1));
    attack(
        token,
        attack -> {
          if (!filter.matcher(attack.toString()).find()) {
            return 0;
          }
          int usual = turn.getAndIncrement() % stride == 0 ? rounds : 0;
          return REGRESSIONS.matcher(attack.toString()).find() ? FULL_ROUNDS : usual;
        });
  }

  private String login(String user) {
    return TestUsers.login(cluster.client(0).channel(), user);
  }

  private void attack(String token, ToIntFunction<MemoryAttack> rounds) throws Exception {
    MemberProcess member = cluster.member(0);
    boolean quorum = cluster.member(1).isAlive();
    long before = member.liveHeapBytes();
    int count = 0;
    for (MethodDescriptor<?, ?> method : RpcCases.methods()) {
      for (MemoryAttack attack : MemoryAttack.of(seed(method))) {
        int size = rounds.applyAsInt(attack);
        if (size > 0) {
          count++;
          System.out.println(attack);
          attack.run(
              eventLoops,
              member.spec().clientUrl().getPort(),
              token,
              size,
              () -> {
                CallResult<?> result = quorum ? root.put("a", "v") : root.getSerializable("a");
                assertTrue(result.isSuccess(), () -> attack + ": " + result.describe());
              });
        }
      }
    }
    // Classes and pools have been loaded. Writes also fill the caches of the log and the store.
    long allowed = before + (quorum ? 16 : 6) * MIB;
    Await.until(
        "the heap to return to " + before + " bytes",
        TIMEOUT,
        () -> member.liveHeapBytes() < allowed);
    System.out.printf(
        "%d attacks; heap before %d, after %d%n", count, before, member.liveHeapBytes());
    assertEquals(
        List.of(),
        cluster
            .logs()
            .lines()
            .filter(line -> line.contains("OutOf") || line.contains("internal error"))
            .toList());
  }

  private static FuzzSeed seed(MethodDescriptor<?, ?> method) {
    return FuzzSeed.all().stream()
        .filter(seed -> seed.name().equals(method.getFullMethodName()))
        .findFirst()
        .orElseThrow();
  }
}
