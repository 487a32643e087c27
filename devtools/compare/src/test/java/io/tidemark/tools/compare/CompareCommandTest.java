package io.tidemark.tools.compare;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.tools.process.MemberSpec;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

final class CompareCommandTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "--etcd-only --tidemark-only",
        "--members=10",
        "--members=1",
        "--pairs=0",
        "--duration=0s",
        "--duration=3",
        "--cpu-limits=0",
        "--sites=moon",
        "--api --objects=1500",
        "--scale=1000,1500"
      })
  void invalidArgumentsAreUsageErrors(String arguments) {
    CommandLine commandLine = CompareMain.commandLine().setErr(new PrintWriter(new StringWriter()));
    assertEquals(2, commandLine.execute(arguments.split(" ", -1)));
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
