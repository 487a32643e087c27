package io.tidemark.tools.compare;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.tools.process.MemberSpec;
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
        0, commandLine.execute("--list", "--rows=put-1,txn-16", "--routing=leader,spread"));
    assertEquals(
        "put-1 via leader\nput-1 via spread\ntxn-16 via leader\ntxn-16 via spread\n",
        out.toString());
  }

  @Test
  void caseNameMayOverrideRouting() {
    assertEquals(0, commandLine.execute("--list", "--rows=compaction,put-1@follower,put-1"));
    assertEquals("compaction via leader\nput-1 via follower\nput-1 via leader\n", out.toString());
  }

  @Test
  void invalidArgumentsAreUsageErrors() {
    assertEquals(2, commandLine.execute("--list", "--rows=put-1@nobody"));
    assertEquals(2, commandLine.execute("--list", "--rows=put-2"));
    assertEquals(2, commandLine.execute("--list", "--etcd-only", "--tidemark-only"));
    assertEquals(2, commandLine.execute("--routing=nobody"));
    assertEquals(2, commandLine.execute("--list", "--members=10"));
    assertEquals(2, commandLine.execute("--list", "--large-data=15"));
    assertEquals(2, commandLine.execute("--list", "--large-data=15GB", "--members=1"));
    assertEquals(2, commandLine.execute("--list", "--members=1", "--recovery-pairs=1"));
    assertEquals(2, commandLine.execute("--list", "--cpu-limits=500", "--rows=put-1"));
    assertEquals(2, commandLine.execute("--list", "--api", "--cpu-limits=500"));
    assertEquals(2, commandLine.execute("--list", "--cpu-limits=0"));
    assertEquals(2, commandLine.execute("--list", "--sites=moon"));
    assertEquals(2, commandLine.execute("--list", "--sites=zones", "--api"));
    assertEquals(2, commandLine.execute("--list", "--sites=zones", "--members=1"));
    assertEquals(2, commandLine.execute("--list", "--api", "--objects=1500"));
  }

  @Test
  void buildsMemberCommandLine() {
    assertEquals(
        List.of(
            "--name=m1",
            "--data-dir=/d/m1",
            "--initial-advertise-peer-urls=http://127.0.0.1:26004",
            "--initial-cluster=m0=http://127.0.0.1:26003,m1=http://127.0.0.1:26004,m2=http://127.0.0.1:26005",
            "--initial-cluster-token=it-d",
            "--listen-client-urls=http://127.0.0.1:26001",
            "--advertise-client-urls=http://127.0.0.1:26001",
            "--listen-peer-urls=http://127.0.0.1:26004",
            "--initial-cluster-state=new",
            "--more"),
        secondMember(new BenchClusterConfig(3, List.of("--more"))).allFlags());
  }

  private static MemberSpec secondMember(BenchClusterConfig config) {
    return config.memberSpecs(Path.of("/d"), 26000).get(1);
  }
}
