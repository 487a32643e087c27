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
import io.tidemark.common.memory.MemoryBudget;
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
 * Fuzzes a member with malformed protobuf and JSON requests in three phases: unauthenticated, which
 * must change nothing; as a user, who may change only permitted keys; and as root, which reaches
 * the most code. Every request must get a valid response, no memory may leak, and the member must
 * keep serving.
 *
 * <p>For a long run, use {@code -Dmutated.requests=5000000
 * -Djunit.jupiter.execution.timeout.mode=disabled}. To reproduce a run, use {@code
 * -Dmutated.seed=N}.
 */
@Timeout(600)
@ResourceIntensive
final class RequestFuzzingIT {
  private static final int MAX_REPORTED_FAILURES = 20;
  private static final long MIB = 1 << 20;

  /**
   * The methods that are not fuzzed as root, because they would break the test or dominate its run
   * time.
   */
  private static final Set<String> EXCLUDED_FOR_ROOT =
      Set.of(
          "etcdserverpb.Auth/AuthDisable",
          "etcdserverpb.Cluster/MemberAdd",
          "etcdserverpb.Maintenance/Alarm",
          "etcdserverpb.Maintenance/Defragment",
          "etcdserverpb.Maintenance/Hash",
          "etcdserverpb.Maintenance/HashKV",
          "etcdserverpb.Maintenance/Snapshot");

  /** Each successful call of these methods creates exactly one revision. */
  private static final Set<String> PUT_METHODS = Set.of("etcdserverpb.KV/Put");

  /**
   * Each call of these methods, successful or not, creates at most two revisions: one that writes a
   * key, and one that deletes it with its lease.
   */
  private static final Set<String> WRITE_METHODS =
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
  private final MessageMutator mutator = new MessageMutator(random);
  private final List<FuzzSeed> seeds = FuzzSeed.all();
  private final List<FuzzSeed> blockingSeeds = seeds.stream().filter(FuzzSeed::mayBlock).toList();
  private final List<FuzzSeed> nonBlockingSeeds =
      seeds.stream().filter(seed -> !seed.mayBlock()).toList();
  private final ConcurrentHashMap<String, LongAdder> resultCounts = new ConcurrentHashMap<>();
  private final Queue<FuzzResult> unacceptable = new ConcurrentLinkedQueue<>();
  private final ErrorLogAppender errorLog = new ErrorLogAppender();

  private TidemarkCluster cluster;
  private FuzzClient client;

  @BeforeEach
  void start() {
    ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.ADVANCED);
    errorLog.start();
    rootLogger().addAppender(errorLog);
    cluster =
        TidemarkCluster.builder()
            .withPrefix("mutated")
            .withAdditionalArgs("--bcrypt-cost=4")
            .start();
    client = new FuzzClient(cluster.member(0).clientEndpoint(), this::recordResult);
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
    rootLogger().detachAppender(errorLog);
    ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.SIMPLE);
  }

  private static Logger rootLogger() {
    return (Logger) LoggerFactory.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
  }

  private void recordResult(FuzzResult result) {
    resultCounts
        .computeIfAbsent(key(result.seed().name(), result.status()), k -> new LongAdder())
        .increment();
    if (!result.isAcceptable() && unacceptable.size() < MAX_REPORTED_FAILURES) {
      unacceptable.add(result);
    }
  }

  private static String key(String call, Status status) {
    return call + " " + status.getCode();
  }

  private long countResults(Set<String> calls, boolean okOnly) {
    return resultCounts.entrySet().stream()
        .filter(entry -> calls.contains(entry.getKey().split(" ")[0]))
        .filter(entry -> !okOnly || entry.getKey().endsWith(" OK"))
        .mapToLong(entry -> entry.getValue().sum())
        .sum();
  }

  private void send(int count, List<String> tokens, Set<String> excluded)
      throws InterruptedException {
    for (int sent = 0; sent < count; ) {
      List<FuzzSeed> group = random.nextInt(100) < 2 ? blockingSeeds : nonBlockingSeeds;
      FuzzSeed seed = group.get(random.nextInt(group.size()));
      if (excluded.contains(seed.name())) {
        continue;
      }
      String token = tokens.get(random.nextInt(tokens.size()));
      String path = seed.path();
      if (path != null && random.nextInt(4) == 0) {
        client.sendHttp(seed, path, json(seed), token);
      } else {
        client.sendGrpc(seed, message(seed), token);
      }
      sent++;
    }
    client.awaitAll();
    assertEquals(List.of(), List.copyOf(unacceptable));
    assertEquals(List.of(), List.copyOf(errorLog.messages));
  }

  private byte[] message(FuzzSeed seed) {
    if (seed.name().equals("etcdserverpb.KV/Txn") && random.nextInt(4) == 0) {
      return mutator.mutate(mutator.nestedTxn());
    }
    return random.nextInt(20) == 0
        ? mutator.randomBytes()
        : mutator.mutate(seed.message().toByteArray());
  }

  private byte[] json(FuzzSeed seed) {
    return switch (random.nextInt(40)) {
      case 0 -> mutator.randomBytes();
      case 1 -> mutator.nestedJson();
      default -> mutator.mutate(seed.json().toByteArray());
    };
  }

  @Tag("security")
  @Test
  void malformedRequestsGetValidResponsesAndBypassNoPermission() throws Exception {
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
    TestUsers.setUp(client.channel());
    StoreStateReader stateReader = StoreStateReader.setUp(client.channel());
    List<String> invalidTokens = List.of("", "nonsense", "x.1", "Bearer ", "a.b.c");

    // Warm up classes, buffer pools and caches before measuring the memory baseline.
    send(requests / 10, invalidTokens, Set.of());
    long heap = heapMib();
    long direct = directMib();
    StoreStateReader.StoreState before = stateReader.read();
    send(requests / 2, invalidTokens, Set.of());
    assertOnlyPublicRpcsSucceeded();
    assertEquals(before, stateReader.read());
    assertMemory(heap, direct);

    resultCounts.clear();
    long revision = before.revision();
    send(requests / 10 * 3, List.of(stateReader.login("permitted")), Set.of());
    StoreStateReader.StoreState after = stateReader.read();
    assertEquals(before.protectedState(), after.protectedState());
    long written = after.revision() - revision;
    long puts = countResults(PUT_METHODS, true);
    long maxRevisions = 2 * countResults(WRITE_METHODS, false);
    assertTrue(
        puts > 0 && written >= puts && written <= maxRevisions,
        puts + " " + written + " " + maxRevisions);

    send(requests / 10, List.of(stateReader.login("root")), EXCLUDED_FOR_ROOT);
    assertFalse(cluster.member(0).server().terminated().isDone());
    stateReader.assertServes();
    // The revision ring retains recent events for watchers, so allow for its size.
    assertMemory(
        heap + WatchLimits.forHeap(MemoryBudget.DEFAULT.heap()).maxRingBytes() / MIB, direct);
  }

  /** Asserts that only RPCs that need no authentication have succeeded. */
  private void assertOnlyPublicRpcsSucceeded() {
    Set<String> publicRpcs =
        Set.of(
            "etcdserverpb.Auth/AuthStatus",
            "etcdserverpb.Auth/Authenticate",
            "grpc.health.v1.Health/Check",
            "grpc.health.v1.Health/Watch");
    assertEquals(
        Set.of(),
        resultCounts.keySet().stream()
            .filter(key -> key.endsWith(" OK") && !publicRpcs.contains(key.split(" ")[0]))
            .collect(Collectors.toSet()));
  }

  private static void assertMemory(long heap, long direct) {
    long heapNow = heapMib();
    long directNow = directMib();
    System.out.printf("heap %d -> %d MiB, direct %d -> %d MiB%n", heap, heapNow, direct, directNow);
    assertTrue(heapNow <= heap + 48, "heap MiB grew from " + heap + " to " + heapNow);
    assertTrue(
        directNow <= direct + 48, "direct memory MiB grew from " + direct + " to " + directNow);
  }

  private static long heapMib() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() / MIB;
  }

  private static long directMib() {
    return PlatformDependent.usedDirectMemory() / MIB;
  }

  /** Collects log messages at level ERROR, which include Netty's buffer leak reports. */
  private static final class ErrorLogAppender extends AppenderBase<ILoggingEvent> {
    final Queue<String> messages = new ConcurrentLinkedQueue<>();

    @Override
    protected void append(ILoggingEvent event) {
      String text = event.getFormattedMessage();
      if (event.getLevel().isGreaterOrEqual(Level.ERROR)
          && !isOlderLeak(text)
          && messages.size() < MAX_REPORTED_FAILURES) {
        messages.add(event.getLoggerName() + ": " + text);
      }
    }

    /**
     * Returns whether this reports a buffer that an earlier test in this JVM leaked. Such a report
     * has no access records.
     */
    private static boolean isOlderLeak(String text) {
      return text.startsWith("LEAK: ") && !text.contains("#1:");
    }
  }
}
