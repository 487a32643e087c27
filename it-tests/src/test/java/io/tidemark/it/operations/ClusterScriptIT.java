package io.tidemark.it.operations;

import static io.tidemark.tools.process.MemberProcess.READY_LINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import io.tidemark.tools.process.TimeoutScale;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code scripts/cluster} through its command line. */
@Tag("operations")
class ClusterScriptIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Duration BUILD_TIMEOUT = Duration.ofMinutes(10);
  private static final int MEMBERS = 3;

  /**
   * This alarm must not prevent a cluster from starting, because space can be freed only while the
   * cluster runs.
   */
  private static final AlarmRequest NO_SPACE =
      AlarmRequest.newBuilder()
          .setAction(AlarmRequest.AlarmAction.ACTIVATE)
          .setAlarm(AlarmType.NOSPACE)
          .build();

  @TempDir Path directory;
  private Path data;
  private int basePort;

  @BeforeAll
  static void build() {
    Result result =
        ExternalCommand.of(Product.script("cluster").toString(), "build")
            .env(Map.of("TIDEMARK_JVM_FLAGS", MemberProcess.JVM_FLAGS))
            .run(BUILD_TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
  }

  @BeforeEach
  void choosePorts() {
    data = directory.resolve("data");
    basePort = PortAllocator.allocateBlock(10 * MEMBERS);
  }

  @AfterEach
  void stopClusters() {
    if (Files.exists(data.resolve("cluster.conf"))) {
      runScript("down");
    }
  }

  private ExternalCommand script(String... args) {
    return ExternalCommand.of(Product.script("cluster").toString())
        .withArgs(args)
        .withArgs("--data", data.toString());
  }

  private Result runScript(String... args) {
    long startSeconds = TimeoutScale.scale(Duration.ofSeconds(60)).toSeconds();
    return script(args)
        .env(Map.of("TIDEMARK_JVM_FLAGS", MemberProcess.JVM_FLAGS))
        .env(Map.of("TIDEMARK_START_SECONDS", Long.toString(startSeconds)))
        .run(TIMEOUT);
  }

  private Result up() {
    return runScript("up", "--detach", "-n", "" + MEMBERS, "--base-port", "" + basePort);
  }

  private void assertSucceeds(String... args) {
    Result result = runScript(args);
    assertEquals(0, result.exitCode(), result::describe);
  }

  private String endpoints() {
    return "http://127.0.0.1:%d,http://127.0.0.1:%d,http://127.0.0.1:%d\n"
        .formatted(basePort, basePort + 10, basePort + 20);
  }

  /** Returns the index, state and health of each member, as printed by {@code status}. */
  private List<String> states() {
    return runScript("status")
        .out()
        .lines()
        .skip(1)
        .map(line -> line.split(" +"))
        .map(columns -> columns[0] + " " + columns[2] + " " + columns[4])
        .toList();
  }

  private void awaitStates(String... expected) {
    Await.until("states " + List.of(expected), TIMEOUT, () -> states().equals(List.of(expected)));
  }

  private static String value(MemberClient client, String key) {
    return client.get(key).orThrow().getKvs(0).getValue().toStringUtf8();
  }

  @Test
  void supportsUpKillPauseAndDown() {
    Result up = up();
    assertEquals(0, up.exitCode(), up::describe);
    assertTrue(up.out().contains(endpoints()), up::describe);
    assertEquals(endpoints(), runScript("endpoints").out());
    assertEquals(List.of("0 running yes", "1 running yes", "2 running yes"), states());
    assertSucceeds("status");
    upNamesMembersOfAnEarlierBuild();

    try (MemberClient first = MemberClient.connect(basePort);
        MemberClient second = MemberClient.connect(basePort + 10)) {
      first.put("key", "1").orThrow();
      killAndRestart(first, second);
      pauseAndResume(first);
      first.put("key", "last").orThrow();
      first.alarm(NO_SPACE).orThrow();
    }
    downAndUpAgain();
  }

  private void upNamesMembersOfAnEarlierBuild() {
    assertTrue(data.resolve("m1.pid").toFile().setLastModified(0));
    assertEquals(
        List.of(
            "cluster: member 1 still runs an earlier build; to update it, run: scripts/cluster restart 1"),
        up().err().lines().filter(line -> line.contains("earlier build")).toList());
  }

  private void killAndRestart(MemberClient first, MemberClient second) {
    assertSucceeds("kill", "1");
    assertEquals(1, runScript("status").exitCode());
    awaitStates("0 running yes", "1 stopped no", "2 running yes");
    Await.until("writes to succeed again", TIMEOUT, () -> first.put("key", "2").isSuccess());
    assertSucceeds("restart", "1");
    assertEquals(List.of("0 running yes", "1 running yes", "2 running yes"), states());
    second.resetConnectBackoff();
    Await.until("reads to succeed again", TIMEOUT, () -> second.get("key").isSuccess());
    assertEquals("2", value(second, "key"));
  }

  private void pauseAndResume(MemberClient first) {
    assertSucceeds("pause", "2");
    awaitStates("0 running yes", "1 running yes", "2 paused no");
    Await.until("writes to succeed again", TIMEOUT, () -> first.put("key", "3").isSuccess());
    assertSucceeds("resume", "2");
    awaitStates("0 running yes", "1 running yes", "2 running yes");
  }

  private void downAndUpAgain() {
    assertSucceeds("down");
    assertEquals(List.of("0 stopped no", "1 stopped no", "2 stopped no"), states());
    assertTrue(IntStream.range(0, MEMBERS).allMatch(i -> isFree(basePort + 10 * i)));
    Result again = runScript("up", "--detach");
    assertEquals(0, again.exitCode(), again::describe);
    try (MemberClient third = MemberClient.connect(basePort + 20)) {
      assertEquals("last", value(third, "key"));
    }
    Result log = runScript("logs", "0");
    assertTrue(log.out().contains(READY_LINE), log::describe);
  }

  private static boolean isFree(int port) {
    try (ServerSocket probe = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return probe.isBound();
    } catch (IOException taken) {
      return false;
    }
  }

  @Test
  @Tag("long")
  void startsWithTheProductionJvmFlags() {
    long startNanos = System.nanoTime();
    Result up = script("up", "--detach", "--base-port", "" + basePort).run(TIMEOUT);
    assertEquals(0, up.exitCode(), up::describe);
    System.out.printf(
        "three members ready after %d ms%n", (System.nanoTime() - startNanos) / 1_000_000);
  }

  @Test
  void reportsPortInUseAndLeavesNothingRunning() throws IOException {
    try (ServerSocket taken =
        new ServerSocket(basePort + 10, 1, InetAddress.getLoopbackAddress())) {
      assertTrue(taken.isBound());
      Result up = up();
      assertEquals(1, up.exitCode(), up::describe);
      assertTrue(
          up.err()
              .contains(
                  "port %d, which member 1 needs, is taken by another process"
                      .formatted(basePort + 10)),
          up::describe);
      assertTrue(isFree(basePort), up::describe);
    }
    // The failed start recorded no settings, so another size is accepted.
    assertSucceeds("up", "--detach", "-n", "1", "--base-port", "" + basePort);
  }

  @Test
  void reportsUsageErrors() {
    Result noCluster = runScript("status");
    assertEquals(1, noCluster.exitCode());
    assertTrue(noCluster.err().contains("no cluster in " + data), noCluster::describe);
    Result unknown = runScript("dance");
    assertEquals(1, unknown.exitCode());
    assertTrue(unknown.err().contains("unknown command dance"), unknown::describe);
  }
}
