package io.tidemark.it.security.rpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.grpc.Status;
import io.netty.util.ResourceLeakDetector;
import io.netty.util.internal.PlatformDependent;
import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.testkit.TidemarkCluster;
import io.tidemark.watch.model.WatchLimits;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/**
 * Spoilt requests to a member, as protobuf and as JSON: by nobody, who may change nothing; by a
 * user, who may change his keys and nothing else; by root, who gets deepest. Every one is answered
 * properly, none leaves anything in memory, and the member serves on.
 *
 * <p>{@code -Dmutated.requests=5000000 -Djunit.jupiter.execution.timeout.mode=disabled} for a long
 * run, {@code -Dmutated.seed=N} for the same requests again.
 */
@Timeout(600)
@ResourceIntensive
final class RequestFuzzingIT {
  private static final int IMPROPER_MAX = 20;
  private static final long MIB = 1 << 20;

  /** What of root's would end the test, or take longer than everything else. */
  private static final Set<String> NOT_AS_ROOT =
      Set.of(
          "etcdserverpb.Auth/AuthDisable",
          "etcdserverpb.Cluster/MemberAdd",
          "etcdserverpb.Maintenance/Alarm",
          "etcdserverpb.Maintenance/Defragment",
          "etcdserverpb.Maintenance/Hash",
          "etcdserverpb.Maintenance/HashKV",
          "etcdserverpb.Maintenance/Snapshot");

  /** Each, answered well, is one revision. */
  private static final Set<String> PUTS = Set.of("etcdserverpb.KV/Put");

  /** Each, however it ends, is two revisions at most: a key that comes and goes with a lease. */
  private static final Set<String> WRITES =
      Set.of(
          "etcdserverpb.KV/Put",
          "etcdserverpb.KV/DeleteRange",
          "etcdserverpb.KV/Txn",
          "etcdserverpb.Lease/LeaseGrant",
          "etcdserverpb.Lease/LeaseRevoke",
          "v3lockpb.Lock/Lock",
          "v3lockpb.Lock/Unlock",
          "v3electionpb.Election/Campaign",
          "v3electionpb.Election/Proclaim",
          "v3electionpb.Election/Resign");

  private final Random random = new Random();
  private final MessageMutator mutations = new MessageMutator(random);
  private final List<FuzzSeed> samples = FuzzSeed.all();
  private final List<FuzzSeed> waiting = samples.stream().filter(FuzzSeed::waits).toList();
  private final List<FuzzSeed> prompt = samples.stream().filter(sample -> !sample.waits()).toList();
  private final ConcurrentHashMap<String, LongAdder> answers = new ConcurrentHashMap<>();
  private final Queue<FuzzResult> improper = new ConcurrentLinkedQueue<>();
  private final ErrorLogAppender errors = new ErrorLogAppender();

  private TidemarkCluster cluster;
  private FuzzClient barrage;

  @BeforeEach
  void start() {
    ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.ADVANCED);
    errors.start();
    root().addAppender(errors);
    cluster =
        TidemarkCluster.builder()
            .withPrefix("mutated")
            .withAdditionalArgs("--bcrypt-cost=4")
            .start();
    barrage = new FuzzClient(cluster.member(0).clientEndpoint(), this::hear);
  }

  @AfterEach
  void stop() {
    barrage.close();
    cluster.close();
    root().detachAppender(errors);
    ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.SIMPLE);
  }

  private static Logger root() {
    return (Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
  }

  private void hear(FuzzResult answer) {
    answers
        .computeIfAbsent(key(answer.call().name(), answer.status()), k -> new LongAdder())
        .increment();
    if (!answer.isProper() && improper.size() < IMPROPER_MAX) {
      improper.add(answer);
    }
  }

  private static String key(String call, Status status) {
    return call + " " + status.getCode();
  }

  private long answered(Set<String> calls, boolean well) {
    return answers.entrySet().stream()
        .filter(entry -> calls.contains(entry.getKey().split(" ")[0]))
        .filter(entry -> !well || entry.getKey().endsWith(" OK"))
        .mapToLong(entry -> entry.getValue().sum())
        .sum();
  }

  private void send(int count, List<String> tokens, Set<String> but) throws InterruptedException {
    for (int sent = 0; sent < count; ) {
      List<FuzzSeed> group = random.nextInt(100) < 2 ? waiting : prompt;
      FuzzSeed sample = group.get(random.nextInt(group.size()));
      if (but.contains(sample.name())) {
        continue;
      }
      String token = tokens.get(random.nextInt(tokens.size()));
      String path = sample.path();
      if (path != null && random.nextInt(4) == 0) {
        barrage.overHttp(sample, path, json(sample), token);
      } else {
        barrage.overGrpc(sample, message(sample), token);
      }
      sent++;
    }
    barrage.awaitAll();
    assertEquals(List.of(), List.copyOf(improper));
    assertEquals(List.of(), List.copyOf(errors.seen));
  }

  private byte[] message(FuzzSeed sample) {
    if (sample.name().equals("etcdserverpb.KV/Txn") && random.nextInt(4) == 0) {
      return mutations.of(mutations.nestedTxn());
    }
    return random.nextInt(20) == 0
        ? mutations.noise()
        : mutations.of(sample.message().toByteArray());
  }

  private byte[] json(FuzzSeed sample) {
    return switch (random.nextInt(40)) {
      case 0 -> mutations.noise();
      case 1 -> mutations.nestedJson();
      default -> mutations.of(sample.json().toByteArray());
    };
  }

  @Tag("security")
  @Test
  void spoiltRequestsAreAnsweredAndChangeNothingThatTheyMayNot() throws Exception {
    fuzz(Integer.getInteger("mutated.requests", 25_000), 1);
  }

  @Tag("long")
  @Test
  void aHundredThousandMalformedRequests() throws Exception {
    fuzz(100_000, System.nanoTime());
  }

  private void fuzz(int requests, long defaultSeed) throws Exception {
    long seed = Long.getLong("mutated.seed", defaultSeed);
    System.out.println("mutated.seed=" + seed);
    random.setSeed(seed);
    TestUsers.setUp(barrage.channel());
    StoreStateReader account = StoreStateReader.begin(barrage.channel());
    List<String> nobodies = List.of("", "nonsense", "x.1", "Bearer ", "a.b.c");

    // Classes, buffers and caches first.
    send(requests / 10, nobodies, Set.of());
    long heap = heapMib();
    long direct = directMib();
    StoreStateReader.StoreState before = account.told();
    send(requests / 2, nobodies, Set.of());
    assertNobodyWasServed();
    assertEquals(before, account.told());
    assertMemory(heap, direct);

    answers.clear();
    long revision = before.revision();
    send(requests / 10 * 3, List.of(account.login("enough")), Set.of());
    StoreStateReader.StoreState after = account.told();
    assertEquals(before.others(), after.others());
    long written = after.revision() - revision;
    long puts = answered(PUTS, true);
    long most = 2 * answered(WRITES, false);
    assertTrue(puts > 0 && written >= puts && written <= most, puts + " " + written + " " + most);

    send(requests / 10, List.of(account.login("root")), NOT_AS_ROOT);
    assertFalse(cluster.member(0).server().terminated().isDone());
    account.assertServes();
    // What was written is kept for watchers.
    assertMemory(heap + WatchLimits.defaults().maxRingBytes() / MIB, direct);
  }

  /** What anybody may call, and nothing else. */
  private void assertNobodyWasServed() {
    Set<String> open =
        Set.of(
            "etcdserverpb.Auth/AuthStatus",
            "etcdserverpb.Auth/Authenticate",
            "grpc.health.v1.Health/Check",
            "grpc.health.v1.Health/Watch");
    assertEquals(
        Set.of(),
        answers.keySet().stream()
            .filter(key -> key.endsWith(" OK") && !open.contains(key.split(" ")[0]))
            .collect(Collectors.toSet()));
  }

  private static void assertMemory(long heap, long direct) {
    long heapNow = heapMib();
    long directNow = directMib();
    System.out.printf(
        "heap %d then %d MiB, direct %d then %d MiB%n", heap, heapNow, direct, directNow);
    assertTrue(heapNow <= heap + 48, "heap " + heap + " then " + heapNow);
    assertTrue(directNow <= direct + 48, "direct " + direct + " then " + directNow);
  }

  private static long heapMib() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() / MIB;
  }

  private static long directMib() {
    return PlatformDependent.usedDirectMemory() / MIB;
  }

  /** What is logged as an error, leaks of buffers among it. */
  private static final class ErrorLogAppender extends AppenderBase<ILoggingEvent> {
    final Queue<String> seen = new ConcurrentLinkedQueue<>();

    @Override
    protected void append(ILoggingEvent event) {
      String text = event.getFormattedMessage();
      if (event.getLevel().isGreaterOrEqual(Level.ERROR)
          && !isOlderLeak(text)
          && seen.size() < IMPROPER_MAX) {
        seen.add(event.getLoggerName() + ": " + text);
      }
    }

    /** Of a buffer that another test left behind in this JVM: its uses weren't recorded. */
    private static boolean isOlderLeak(String text) {
      return text.startsWith("LEAK: ") && !text.contains("#1:");
    }
  }
}
