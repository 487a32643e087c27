package io.tidemark.it.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import java.time.Duration;

/** Steps of the tests that provoke an error, follow its remedy, and check that no data was lost. */
public final class Remedies {
  public static final Duration TIMEOUT = Duration.ofSeconds(60);

  private Remedies() {}

  /** Starts a cluster in which every member has applied the key of {@link #assertHasKey}. */
  public static ProcessCluster startWithKey(ClustersExtension clusters, ClusterSpec spec) {
    ProcessCluster cluster = clusters.start(spec);
    cluster.client(0).put("key", "value").orThrow();
    cluster.clients().forEach(Remedies::assertHasKey);
    return cluster;
  }

  public static void assertHasKey(MemberClient client) {
    assertEquals("value", client.get("key").orThrow().getKvs(0).getValue().toStringUtf8());
  }

  /** Waits until the latest run of a member has logged the text. */
  public static void awaitLog(MemberProcess member, String text) {
    member.output().awaitLine(text, line -> line.contains(text), TIMEOUT);
  }

  /** Starts a member, which must print the remedy and exit with an error. */
  public static void failToStart(MemberProcess member, String remedy) {
    member.start();
    awaitLog(member, remedy);
    assertNotEquals(0, member.awaitExit(TIMEOUT));
  }

  /** Adds a member to the cluster of {@code peer}, and starts it as {@code member add} says. */
  public static void addAndJoin(ProcessCluster cluster, int member, int peer) {
    MemberSpec spec = cluster.member(member).spec();
    // The cluster counts as unhealthy for some seconds after a member has started.
    String printed =
        Await.value(
            "member add to succeed",
            TIMEOUT,
            () -> {
              Result added =
                  ctl(
                      cluster,
                      peer,
                      "member add " + spec.name() + " --peer-urls=" + spec.peerUrl());
              return added.exitCode() == 0 ? added.out() : null;
            });
    cluster.join(member, printed.replaceFirst("(?s).*ETCD_INITIAL_CLUSTER=\"([^\"]*).*", "$1"));
    assertHasKey(cluster.client(member));
  }

  /** Runs tidemarkctl with arguments that are separated by spaces. */
  public static Result ctl(String arguments) {
    return TidemarkctlRunner.of(arguments.split(" ", -1)).run();
  }

  public static Result ctl(ProcessCluster cluster, int member, String arguments) {
    return ctl("--endpoints=" + cluster.endpoint(member) + " " + arguments);
  }

  /** Returns the standard output. */
  public static String assertSucceeds(Result result) {
    assertEquals(0, result.exitCode(), result::describe);
    return result.out();
  }

  public static void assertFails(Result result, String remedy) {
    assertTrue(result.exitCode() != 0 && result.err().contains(remedy), result::describe);
  }

  /** Runs a script in the directory of a cluster, which holds the data directories m0, m1, .... */
  public static void shell(ProcessCluster cluster, String script) {
    assertSucceeds(
        ExternalCommand.of("sh", "-ec", script).inDirectory(cluster.directory()).run(TIMEOUT));
  }

  /** Returns a command prefix under which file permissions apply, even if the user is root. */
  public static ExternalCommand withoutRootPermissions() {
    return System.getProperty("user.name").equals("root")
        ? ExternalCommand.of("setpriv", "--bounding-set=-all", "--inh-caps=-all")
        : ExternalCommand.of("env");
  }
}
