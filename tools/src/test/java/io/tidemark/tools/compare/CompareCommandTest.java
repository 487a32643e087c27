package io.tidemark.tools.compare;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

final class CompareCommandTest {
  private final StringWriter out = new StringWriter();
  private final CommandLine commandLine =
      CompareMain.commandLine()
          .setOut(new PrintWriter(out, true))
          .setErr(new PrintWriter(new StringWriter(), true));

  @Test
  void selectsCasesByNameForEveryRouting() {
    assertEquals(
        0, commandLine.execute("--list", "--rows=put-1,watch-fanout", "--through=leader,spread"));
    assertEquals(
        "put-1 via leader\nput-1 via spread\nwatch-fanout via leader\nwatch-fanout via spread\n",
        out.toString());
  }

  @Test
  void caseNameMayOverrideRouting() {
    assertEquals(0, commandLine.execute("--list", "--rows=backup,put-1@follower,put-1"));
    assertEquals("backup via leader\nput-1 via follower\nput-1 via leader\n", out.toString());
  }

  @Test
  void defaultCasesExist() {
    assertEquals(
        0, commandLine.execute("--list", "--rows=" + String.join(",", BenchCase.DEFAULTS)));
    assertEquals(BenchCase.DEFAULTS.size(), out.toString().lines().count());
  }

  @Test
  void invalidArgumentsAreUsageErrors() {
    assertEquals(2, commandLine.execute("--list", "--rows=put-1@nobody"));
    assertEquals(2, commandLine.execute("--list", "--rows=put-2"));
    assertEquals(2, commandLine.execute("--list", "--rows=benchmark-put-1", "--secured"));
    assertEquals(2, commandLine.execute("--list", "--etcd-only", "--tidemark-only"));
    assertEquals(2, commandLine.execute("--through=nobody"));
    assertEquals(2, commandLine.execute("--list", "--members=10"));
    assertEquals(2, commandLine.execute("--list", "--members=1", "--leader-kills=1"));
  }

  @Test
  void buildsMemberCommandLine() {
    assertEquals(
        List.of(
            "prog",
            "--name",
            "m1",
            "--data-dir",
            "/d/m1",
            "--listen-client-urls",
            "http://127.0.0.1:26001",
            "--advertise-client-urls",
            "http://127.0.0.1:26001",
            "--listen-peer-urls",
            "http://127.0.0.1:26011",
            "--initial-advertise-peer-urls",
            "http://127.0.0.1:26011",
            "--initial-cluster",
            "m0=http://127.0.0.1:26010,m1=http://127.0.0.1:26011,m2=http://127.0.0.1:26012",
            "--initial-cluster-state",
            "new",
            "--initial-cluster-token",
            "compare-26000",
            "--more"),
        BenchCluster.command(
            new SystemUnderTest("x", "prog"),
            Path.of("/d"),
            26000,
            1,
            new BenchClusterConfig(3, List.of("--more"), false),
            "new"));
  }

  @Test
  void securedMembersUseTlsForClients() {
    List<String> command =
        BenchCluster.command(
            new SystemUnderTest("x", "prog"),
            Path.of("/d"),
            26000,
            1,
            new BenchClusterConfig(3, List.of(), true),
            "new");
    assertTrue(
        command.containsAll(
            List.of("--auto-tls", "https://127.0.0.1:26001", "http://127.0.0.1:26011")),
        command::toString);
  }
}
