package io.tidemark.it.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.MoveLeaderRequest;
import io.tidemark.it.chaos.UniqueKeyWriters.AcknowledgedPut;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.PreloadedLibrary;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.PowerLossSimulator;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Directories;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Fails each durable write of a member in turn; see {@code diskfull.c}. The member must acknowledge
 * nothing more, exit, and start again with every write that it has acknowledged.
 */
class FailedWriteIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int VALUE_BYTES = 20 << 10;
  private static final String FATAL_ERROR = "tidemark: fatal error: ";
  private static final String ADVICE = "the disk is full: free up space or enlarge the volume";

  // The quorum is the member whose write fails and a healthy one. The third member is down.
  private static final int FAILING = 0;
  private static final int HEALTHY = 1;
  private static final int DOWN = 2;

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();
  @TempDir Path directory;
  private final List<AcknowledgedPut> acknowledged = new ArrayList<>();
  private int rounds;

  /** A kind of durable write, with the patterns of its steps. */
  enum Write {
    TERM(
        "write */raft-meta.tmp",
        "create */raft-meta.tmp",
        "fsync */raft-meta.tmp",
        "rename */raft-meta.tmp"),
    LOG(
        "fsync */log_inprogress_*",
        "write */log_inprogress_*",
        "create */log_inprogress_*",
        "rename */log_inprogress_*",
        "fsync */current",
        "write */durable-index",
        "fsync */durable-index"),
    SNAPSHOT(
        "write */checkpoint/MANIFEST-*",
        "create */checkpoint",
        "fsync */checkpoint/CURRENT",
        "fsync */checkpoint",
        "rename */checkpoint"),
    METADATA(
        "write */metadata.new",
        "create */metadata.new",
        "fsync */metadata.new",
        "rename */metadata.new"),
    FLUSH(
        "write */kv/*.sst",
        "create */kv/*.sst",
        "fsync */kv/*.sst",
        "write */kv/*/MANIFEST-*",
        "fsync */kv/*/MANIFEST-*");

    private final String[] steps;

    Write(String... steps) {
      this.steps = steps;
    }
  }

  @BeforeEach
  void requireLibrary() throws IOException {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "the library cannot intercept Go's I/O");
    assumeTrue(PowerLossSimulator.isAvailable(), "requires gcc");
    PreloadedLibrary.compile(FailedWriteIT.class, "diskfull", directory);
  }

  @Test
  @Tag("chaos")
  void followerFailsOneWriteOfEachKind() throws IOException {
    ProcessCluster cluster = startWithOneMemberDown();
    for (Write write : Write.values()) {
      failWrite(cluster, write, write.steps[0], HEALTHY);
    }
    cluster.restart(DOWN);
    DurabilityAssertions.assertAllMembersContain(cluster, acknowledged, VALUE_BYTES);
  }

  static Stream<Arguments> writesAndLeaders() {
    return Stream.of(Write.values())
        .flatMap(write -> Stream.of(Arguments.of(write, HEALTHY), Arguments.of(write, FAILING)));
  }

  @ParameterizedTest(name = "{0}, leader m{1}")
  @MethodSource("writesAndLeaders")
  @Tag("long")
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void memberFailsEachStepOfAWrite(Write write, int leader) throws IOException {
    ProcessCluster cluster = startWithOneMemberDown();
    for (String step : write.steps) {
      failWrite(cluster, write, step, leader);
    }
    cluster.restart(DOWN);
    DurabilityAssertions.assertAllMembersContain(cluster, acknowledged, VALUE_BYTES);
  }

  /**
   * Fails one operation under load. The disk works again afterwards, so only the member itself can
   * keep the cluster from committing.
   */
  private void failWrite(ProcessCluster cluster, Write write, String step, int leader)
      throws IOException {
    if (cluster.awaitLeader(cluster.allBut(DOWN)) != leader) {
      moveLeader(cluster, leader);
      Await.until(
          "the new leader", TIMEOUT, () -> cluster.awaitLeader(cluster.allBut(DOWN)) == leader);
    }
    List<MemberClient> clients = List.of(cluster.client(FAILING), cluster.client(HEALTHY));
    try (UniqueKeyWriters load = UniqueKeyWriters.start(rounds++ + "-", clients, 4, VALUE_BYTES)) {
      load.awaitAcknowledged(10, TIMEOUT);
      setRule("0 0 " + step);
      if (write == Write.TERM) {
        moveLeader(cluster, leader == FAILING ? HEALTHY : FAILING);
      } else if (write == Write.METADATA) {

        MemberClient client = cluster.client(HEALTHY).withTimeout(Duration.ofSeconds(1));
        var unused = client.memberAdd(URI.create("http://127.0.0.1:" + rounds), true);
      }
      assertStops(cluster, clients);
      cluster.kill(HEALTHY);
      acknowledged.addAll(load.stop());
    }
    // Without the healthy member, an acknowledged write that the other one lacks is lost.
    cluster.restartAll(Set.of(FAILING, DOWN));
    assertFalse(
        Files.exists(directory.resolve("rule.dropped")), "entries are only in the page cache");
    cluster.restart(HEALTHY);
    cluster.kill(DOWN);
  }

  private void assertStops(ProcessCluster cluster, List<MemberClient> clients) throws IOException {
    MemberProcess member = cluster.member(FAILING);
    String message =
        member.output().awaitLine("the fatal error", line -> line.startsWith(FATAL_ERROR), TIMEOUT);
    Files.delete(rule());
    for (MemberClient client : clients) {
      assertFalse(client.withTimeout(Duration.ofMillis(300)).delete("late").isSuccess(), message);
    }
    assertTrue(message.contains(ADVICE), message);
    assertEquals(1, member.awaitExit(TIMEOUT));
  }

  private static void moveLeader(ProcessCluster cluster, int target) {
    long id = cluster.client(target).status().orThrow().getHeader().getMemberId();
    var unused =
        MaintenanceGrpc.newFutureStub(
                cluster.client(target == FAILING ? HEALTHY : FAILING).channel())
            .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(id).build());
  }

  @Test
  @Tag("long")
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void memberFailsEachStepOfASnapshotInstall() throws IOException {
    ProcessCluster cluster = start(ClusterSpec.of(3));
    for (String step :
        List.of(
            "create */tmp/snapshot-*.sst",
            "write */tmp/snapshot-*.sst",
            "write */tmp/snapshot-*.md5*",
            "fsync */tmp/snapshot-*.sst",
            "fsync */tmp",
            "rename */tmp/snapshot-????????-????-????-????-????????????",
            "create */kv/store-*[0-9]/CURRENT",
            "write */kv/CURRENT.new")) {
      write(cluster, FAILING, 200); // so that the leader no longer retains its log for the member
      cluster.kill(FAILING);
      write(cluster, HEALTHY, 400);
      setRule("0 0 " + step);
      cluster.member(FAILING).start();
      assertStops(cluster, List.of(cluster.client(FAILING)));
      cluster.restart(FAILING);
    }
    DurabilityAssertions.assertAllMembersContain(cluster, acknowledged, VALUE_BYTES);
  }

  enum Start {
    FIRST,
    FIRST_WITH_WAL_DIR_AND_AUTO_TLS,
    AFTER_CRASH,
    FORCED;

    boolean hasData() {
      return this == AFTER_CRASH || this == FORCED;
    }
  }

  @Test
  @Tag("chaos")
  void firstStartFailsToWriteTheTerm() throws IOException {
    assertTrue(failStart(start(ClusterSpec.of(1)), Start.FIRST, "0 1 write */raft-meta*"));
  }

  /** The disk is full from the first operation of a start on, then from the second, and so on. */
  @ParameterizedTest
  @EnumSource
  @Tag("long")
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void startFailsAtEachOperation(Start start) throws IOException {
    ProcessCluster cluster = start(ClusterSpec.of(1));
    MemberSpec spec = cluster.member(FAILING).spec();
    if (start.hasData()) {
      write(cluster, FAILING, 70);
      cluster.kill(FAILING);
      copy(spec.dataDir(), directory.resolve("crashed"));
    }
    cluster
        .member(FAILING)
        .setSpec(
            switch (start) {
              case FIRST, AFTER_CRASH -> spec;
              case FIRST_WITH_WAL_DIR_AND_AUTO_TLS ->
                  spec.withFlags("--wal-dir=" + spec.dataDir().resolve("wal"), "--auto-tls");
              case FORCED -> spec.withFlags("--force-new-cluster");
            });
    int skipped = 0;
    while (failStart(cluster, start, skipped + " 1 *")) {
      skipped++;
    }
    assertTrue(skipped > 30, "a start had only " + skipped + " operations");
  }

  /** Starts the member with a rule and then without, and returns whether the rule has applied. */
  private boolean failStart(ProcessCluster cluster, Start start, String rule) throws IOException {
    MemberProcess member = cluster.member(FAILING);
    member.kill();
    // A directory that is used again would have more files, and so more operations, each time.
    Directories.deleteRecursively(member.spec().dataDir());
    if (start.hasData()) {
      copy(directory.resolve("crashed"), member.spec().dataDir());
    }
    setRule(rule);
    member.start();
    Await.until(
        "the start to end",
        TIMEOUT,
        () -> !member.isAlive() || member.recentOutput().contains(MemberProcess.READY_LINE));
    if (!member.isAlive()) {
      assertEquals(1, member.awaitExit(TIMEOUT), rule);
      member
          .output()
          .awaitLine(
              "the advice at " + rule,
              line -> line.startsWith("tidemark: ") && line.contains(ADVICE),
              TIMEOUT);
    }
    boolean applied = Files.exists(directory.resolve("rule.hit"));
    member.kill();
    Files.delete(rule());
    cluster.restart(FAILING);
    DurabilityAssertions.assertAllMembersContain(cluster, acknowledged, VALUE_BYTES);
    return applied;
  }

  private static void copy(Path from, Path to) {
    assertEquals(
        0, ExternalCommand.of("cp", "-a", from.toString(), to.toString()).run(TIMEOUT).exitCode());
  }

  private void write(ProcessCluster cluster, int member, int puts) {
    try (UniqueKeyWriters load =
        UniqueKeyWriters.start(rounds++ + "-", List.of(cluster.client(member)), 1, VALUE_BYTES)) {
      load.awaitAcknowledged(puts, TIMEOUT);
      acknowledged.addAll(load.stop());
    }
  }

  private ProcessCluster startWithOneMemberDown() {
    ProcessCluster cluster = start(ClusterSpec.of(3));
    cluster.kill(DOWN);
    return cluster;
  }

  private ProcessCluster start(ClusterSpec spec) {
    return clusters.register(
        spec.flags("--snapshot-count=50", "--strict-reconfig-check=false", "--max-learners=10")
            .start(this::withLibrary));
  }

  private MemberSpec withLibrary(MemberSpec spec) {
    return !spec.name().equals("m" + FAILING)
        ? spec
        : spec.withEnvironment(
            Map.of(
                "LD_PRELOAD", directory.resolve("diskfull.so").toString(),
                "DISKFULL_DIR", spec.dataDir().toString(),
                "DISKFULL_RULE", rule().toString()));
  }

  private Path rule() {
    return directory.resolve("rule");
  }

  private void setRule(String rule) throws IOException {
    Files.deleteIfExists(directory.resolve("rule.hit"));
    Files.move(Files.writeString(directory.resolve("rule.new"), rule), rule());
  }
}
