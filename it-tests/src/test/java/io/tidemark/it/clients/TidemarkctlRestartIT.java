package io.tidemark.it.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.ctl.CtlMain;
import io.tidemark.it.support.TidemarkctlRunner;
import io.tidemark.testkit.TidemarkCluster;
import io.tidemark.testkit.TidemarkClusterExtension;
import io.tidemark.testkit.TidemarkMember;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Checks that long-running tidemarkctl commands survive member restarts, each of which invalidates
 * their auth tokens.
 */
@Tag("clients")
class TidemarkctlRestartIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  @RegisterExtension
  static final TidemarkClusterExtension CLUSTER =
      new TidemarkClusterExtension(TidemarkCluster.builder().withAdditionalArgs("--bcrypt-cost=4"));

  private final TidemarkMember member = CLUSTER.cluster().member(0);
  private final List<BackgroundCommand> commands = new ArrayList<>();

  @BeforeAll
  static void enableAuth() {
    run("user add root:secret");
    run("user grant-role root root");
    run("auth enable");
  }

  @AfterEach
  void stopCommands() throws InterruptedException {
    for (BackgroundCommand command : commands) {
      command.thread.interrupt();
      command.thread.join();
    }
  }

  @Test
  void commandsContinueAfterGracefulStopAndAfterCrash() {
    String lease = run("lease grant 12").split(" ", -1)[1];
    BackgroundCommand keepAlive = start("lease keep-alive " + lease);
    run("put key 1");
    BackgroundCommand watch = start("watch --rev=1 key");
    BackgroundCommand holder = start("lock --ttl=60 mutex");
    BackgroundCommand leader = start("elect election first");
    BackgroundCommand observer = start("elect --listen election");
    keepAlive.awaitLines(1);
    watch.awaitLines(3);
    holder.awaitLines(1);
    observer.awaitLines(2);
    BackgroundCommand waiter = start("lock --ttl=60 mutex");
    BackgroundCommand candidate = start("elect election second");
    awaitQueues();

    member.restart();
    run("put key 2");
    watch.awaitLines(6);
    awaitQueues();
    member.kill();
    member.start();
    run("put key 3");
    int renewals = keepAlive.lines().size();

    assertEquals(
        List.of("PUT", "key", "1", "PUT", "key", "2", "PUT", "key", "3"), watch.awaitLines(9));
    assertEquals(List.of(), waiter.lines());
    assertEquals(List.of(), candidate.lines());
    run("del " + holder.lines().get(0));
    assertEquals("mutex/", waiter.awaitLines(1).get(0).substring(0, "mutex/".length()));
    run("del " + leader.awaitLines(2).get(0));
    assertEquals("second", candidate.awaitLines(2).get(1));
    assertEquals(
        List.of(leader.lines().get(0), "first", candidate.lines().get(0), "second"),
        observer.awaitLines(4));
    assertEquals(
        "lease " + lease + " keepalived with TTL(12)",
        keepAlive.awaitLines(renewals + 1).get(renewals));
  }

  private static void awaitQueues() {
    for (String prefix : List.of("mutex/", "election/")) {
      Await.until(
          "two keys under " + prefix,
          TIMEOUT,
          () ->
              run("get --prefix " + prefix).lines().filter(l -> l.startsWith(prefix)).count() == 2);
    }
  }

  private static TidemarkctlRunner ctl(String command) {
    return TidemarkctlRunner.of(
            "--endpoints=" + CLUSTER.clientEndpoints().get(0), "--user=root:secret")
        .with(command.split(" "));
  }

  private static String run(String command) {
    Result result = ctl(command).run();
    assertEquals(0, result.exitCode(), result::describe);
    return result.out();
  }

  private BackgroundCommand start(String command) {
    BackgroundCommand started = new BackgroundCommand(command);
    commands.add(started);
    started.thread.start();
    return started;
  }

  /** Runs a command on a thread of this JVM and captures stdout and stderr together. */
  private static final class BackgroundCommand {
    final ByteArrayOutputStream output = new ByteArrayOutputStream();
    final Thread thread;

    BackgroundCommand(String command) {
      PrintStream out = new PrintStream(output, true, UTF_8);
      String[] args = ctl(command).arguments().toArray(String[]::new);
      thread =
          new Thread(
              () ->
                  CtlMain.run(
                      args,
                      ExternalCommand.TIDEMARKCTL_TIMEOUTS,
                      InputStream.nullInputStream(),
                      out,
                      out),
              command);
    }

    /** Returns the complete lines printed so far. */
    List<String> lines() {
      String text = output.toString(UTF_8);
      return text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
    }

    List<String> awaitLines(int count) {
      Await.until(
          count + " lines of " + thread.getName(),
          TIMEOUT,
          () -> lines().size() >= count || !thread.isAlive());
      assertTrue(thread.isAlive(), () -> thread.getName() + " has exited: " + lines());
      return lines();
    }
  }
}
