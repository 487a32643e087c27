package io.tidemark.it.kv;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.authpb.Permission;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.AuthRoleAddRequest;
import io.tidemark.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs every {@link Attacker}, with and without a login, against the leader of three members that
 * have the Helm chart's 1 GiB. Meanwhile, every {@link Victim} uses the leader and a follower.
 *
 * <p>{@code -Dfairness.attackers=scans,idle-streams} selects rows, and {@code -Dfairness.rounds}
 * sets the samples per cell of the long test. That test prints the latencies, with {@code
 * -Dit.product=etcd} those of etcd.
 */
@Tag("kv")
@ResourceIntensive
final class FairnessIT {
  private static final int LONG_ROUNDS = Integer.getInteger("fairness.rounds", 200);
  private static final Schedule SHORT = new Schedule(3, 12, 50);
  private static final Schedule LONG = new Schedule(3 * LONG_ROUNDS, LONG_ROUNDS, 100);

  /** {@link SlowClientIT} covers clients that do not read. */
  private static final Set<Attacker> LONG_ONLY =
      Set.of(Attacker.UNREAD_RESPONSES, Attacker.UNREAD_WATCHES);

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();

  @TestFactory
  Stream<DynamicTest> victimsGetNoError() throws Exception {
    return attack(new Target(Product.TIDEMARK, MemberProcess.JVM_FLAGS, SHORT));
  }

  @TestFactory
  @Tag("long")
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  Stream<DynamicTest> victimsGetNoErrorInLongAttacksWithProductionJvmFlags() throws Exception {
    return attack(new Target(Product.underTest(), "", LONG));
  }

  private static Stream<DynamicTest> attack(Target target) {
    String selected = System.getProperty("fairness.attackers", "");
    Stream<Attacker> attackers =
        selected.isEmpty()
            ? Arrays.stream(Attacker.values())
                .filter(attacker -> target.schedule.equals(LONG) || !LONG_ONLY.contains(attacker))
            : Arrays.stream(selected.toUpperCase(Locale.ROOT).replace('-', '_').split(",", -1))
                .map(Attacker::valueOf);
    return DynamicTest.stream(
        attackers.flatMap(attacker -> Stream.of(new Row(attacker, true), new Row(attacker, false))),
        Row::toString,
        row -> {
          List<String> failures = new ArrayList<>();
          target.measure(row, failures).forEach(System.out::println);
          assertEquals(List.of(), failures, row::toString);
        });
  }

  /** In one round, every victim takes one sample. */
  private record Schedule(int warmUpRounds, int rounds, long periodMillis) {}

  private record Row(Attacker attacker, boolean loggedIn) {
    @Override
    public String toString() {
      return attacker + (loggedIn ? " with login" : " without login");
    }
  }

  /** The samples of one victim on one member. Thread-safe. */
  private static final class Cell {
    final String name;
    final Victim victim;
    final Victim.Session session;
    final Queue<Long> nanos = new ConcurrentLinkedQueue<>();
    final Queue<String> errors = new ConcurrentLinkedQueue<>();

    Cell(Victim victim, String member, Victim.Session session) {
      this.name = victim + ", " + member;
      this.victim = victim;
      this.session = session;
    }

    /**
     * Takes a sample. A failure counts as a timeout, so that failing fast does not lower the p99.
     */
    void sample(int round) {
      long start = System.nanoTime();
      try {
        victim.run(session, round);
        nanos.add(System.nanoTime() - start);
      } catch (Exception | AssertionError e) {
        errors.add("round %d: %.160s".formatted(round, e.toString().replace('\n', ' ')));
        nanos.add(Math.max(System.nanoTime() - start, Victim.TIMEOUT.toNanos()));
      }
    }

    double millis(int percentile) {
      List<Long> sorted = nanos.stream().sorted().toList();
      return sorted.get((sorted.size() * percentile - 1) / 100) / 1e6;
    }

    @Override
    public String toString() {
      return "%-25s p50 %8.1f ms, p99 %8.1f ms, %d errors"
          .formatted(name, millis(50), millis(99), errors.size());
    }
  }

  /** A cluster with authentication and the keys of both users, which all rows share. */
  private final class Target {
    private final ProcessCluster cluster;
    private final Schedule schedule;
    private final String rootToken;
    private final String attackerToken;
    private final String victimToken;
    private final long lease;

    Target(Product product, String jvmFlags, Schedule schedule) throws Exception {
      this.schedule = schedule;
      ClusterSpec spec =
          ClusterSpec.of(3, product)
              .flags("--quota-backend-bytes=" + (8L << 30), "--auth-token-ttl=86400");
      if (product == Product.TIDEMARK) {
        spec = spec.flags("--memory-bytes=" + (1 << 30));
      }
      cluster =
          clusters.register(
              spec.start(member -> member.withEnvironment(Map.of("TIDEMARK_JVM_FLAGS", jvmFlags))));
      MemberClient client = cluster.client(cluster.awaitLeader());
      Attacker.writeKeys(client);
      Victim.writeKeys(client);
      lease =
          client.lease().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(86400).build()).getID();
      enableAuth(client, Attacker.USER, Victim.USER);
      rootToken = login(client, "root");
      attackerToken = login(client, Attacker.USER);
      victimToken = login(client, Victim.USER);
      // Warms up the members, and shows that the victims succeed without an attack.
      for (int member = 0; member < cluster.size(); member++) {
        try (Victim.Session session = session(member)) {
          for (int round = 0; round < schedule.warmUpRounds(); round++) {
            for (Victim victim : Victim.values()) {
              victim.run(session, round);
            }
          }
        }
      }
    }

    /** Runs one attack. Adds any failure of it, and the errors of Tidemark's victims, to a list. */
    List<Cell> measure(Row row, List<String> failures) throws Exception {
      int leader = Await.value("a leader", TIMEOUT, this::leader);
      List<Cell> cells = new ArrayList<>();
      try (Victim.Session same = session(leader);
          Victim.Session other = session(cluster.otherThan(leader));
          Attack attack =
              new Attack(
                  cluster.member(leader).spec().clientPort(),
                  Attacker.CONNECTIONS,
                  row.loggedIn() ? attackerToken : null)) {
        for (Victim victim : Victim.values()) {
          cells.add(new Cell(victim, "same member", same));
          cells.add(new Cell(victim, "other member", other));
        }
        same.openStreams();
        other.openStreams();
        attack.awaitDelivery();
        row.attacker().start(attack);
        attack.awaitDelivery();
        awaitActive(row, attack);
        runVictims(cells, () -> awaitActive(row, attack));
        System.out.println(
            cluster.product() + ", " + row + ": " + attack.progress() + " " + attack.errors);
      } finally {
        try {
          awaitRelease();
        } catch (AssertionError | UncheckedIOException e) {
          failures.add(cluster.product() + " did not recover: " + e);
        }
      }
      for (Cell cell : cells) {
        if (cluster.product() == Product.TIDEMARK && !cell.errors.isEmpty()) {
          failures.add(
              "%s: %d of %d failed, such as %s"
                  .formatted(cell.name, cell.errors.size(), cell.nanos.size(), cell.errors.peek()));
        }
      }
      return cells;
    }

    /** Finds the leader with a token, which {@link ProcessCluster#awaitLeader} does not send. */
    private @Nullable Integer leader() {
      for (int i = 0; i < cluster.size(); i++) {
        StatusResponse status = cluster.client(i).withToken(rootToken).status().orThrow();
        if (status.getLeader() == status.getHeader().getMemberId()) {
          return i;
        }
      }
      return null;
    }

    private Victim.Session session(int member) {
      return new Victim.Session(cluster.member(member).spec(), victimToken, lease);
    }

    /**
     * Starts rounds of samples at a fixed rate, whether or not earlier ones have ended. Runs a
     * check after half of the rounds, and continues at least until it has returned.
     */
    private void runVictims(List<Cell> cells, Runnable check) throws InterruptedException {
      ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
      ExecutorService samplers = Executors.newCachedThreadPool();
      AtomicInteger started = new AtomicInteger();
      Runnable startRound =
          () -> {
            int round = started.getAndIncrement();
            cells.forEach(cell -> samplers.execute(() -> cell.sample(round)));
          };
      int rounds = schedule.rounds();
      Duration timeout = TIMEOUT.plusMillis(rounds * schedule.periodMillis());
      try {
        var unused =
            timer.scheduleAtFixedRate(startRound, 0, schedule.periodMillis(), MILLISECONDS);
        Await.until("half of the rounds", timeout, () -> started.get() >= rounds / 2);
        check.run();
        Await.until("all rounds", timeout, () -> started.get() >= rounds);
      } finally {
        timer.shutdown();
        assertTrue(timer.awaitTermination(TIMEOUT.toMillis(), MILLISECONDS));
        samplers.shutdown();
        assertTrue(samplers.awaitTermination(TIMEOUT.toMillis(), MILLISECONDS));
      }
    }

    private void awaitActive(Row row, Attack attack) {
      Attack.Progress before = attack.progress();
      Await.until(
          "%s to be active on %s after %s %s"
              .formatted(row, cluster.product(), before, attack.errors),
          TIMEOUT,
          () -> row.attacker().isActive(row.loggedIn(), before, attack.progress()));
    }

    /** Waits until every member has applied all writes, and holds no call, stream or proposal. */
    private void awaitRelease() {
      for (int i = 0; i < cluster.size(); i++) {
        MemberSpec member = cluster.member(i).spec();
        assertTrue(
            cluster.member(i).isAlive(), () -> member.name() + " has exited:\n" + cluster.logs());
        MemberClient client = cluster.client(i).withToken(victimToken);
        Await.until(
            "a read on " + member.name(), TIMEOUT, () -> client.get("victim/put").isSuccess());
        for (String gauge :
            List.of("etcd_debugging_mvcc_watch_stream_total", "etcd_server_proposals_pending")) {
          Await.until(
              gauge + " of 0 on " + member.name(), TIMEOUT, () -> sum(scrape(member), gauge) == 0);
        }
        Await.until(
            "the end of all calls on " + member.name(),
            TIMEOUT,
            () -> {
              List<String> metrics = scrape(member);
              return sum(metrics, "grpc_server_started_total")
                  == sum(metrics, "grpc_server_handled_total");
            });
      }
    }
  }

  /**
   * Adds root and users who may use the keys below their name. Each password is the user's name.
   */
  static void enableAuth(MemberClient client, String... users) {
    for (String name : Stream.concat(Stream.of("root"), Stream.of(users)).toList()) {
      Permission.Builder permission =
          Permission.newBuilder()
              .setPermType(Permission.Type.READWRITE)
              .setKey(copyFromUtf8(name + "/"))
              .setRangeEnd(copyFromUtf8(name + "0"));
      var auth = client.auth();
      var role = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
      var permitted =
          auth.roleGrantPermission(
              AuthRoleGrantPermissionRequest.newBuilder()
                  .setName(name)
                  .setPerm(permission)
                  .build());
      var user =
          auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(name).build());
      var granted =
          auth.userGrantRole(
              AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
    }
    var enabled = client.auth().authEnable(AuthEnableRequest.getDefaultInstance());
  }

  /** Returns a new token of a user. */
  static String login(MemberClient client, String user) {
    return client
        .auth()
        .authenticate(AuthenticateRequest.newBuilder().setName(user).setPassword(user).build())
        .getToken();
  }

  private static List<String> scrape(MemberSpec member) {
    try {
      var http = member.clientUrl().resolve("/metrics").toURL().openConnection();
      http.setReadTimeout((int) TIMEOUT.toMillis());
      try (InputStream in = http.getInputStream()) {
        return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the sum of a metric over all its labels. */
  private static double sum(List<String> metrics, String name) {
    return metrics.stream()
        .filter(line -> line.startsWith(name + " ") || line.startsWith(name + "{"))
        .map(line -> Double.valueOf(line.substring(line.lastIndexOf(' ') + 1)))
        .reduce(Double::sum)
        .orElseThrow(() -> new AssertionError("no such metric: " + name));
  }
}
