package io.tidemark.it.clients;

import static io.tidemark.ctl.ProgramName.ETCDUTL;
import static io.tidemark.ctl.ProgramName.TIDEMARKCTL;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.ctl.CtlMain;
import io.tidemark.ctl.ProgramName;
import io.tidemark.ctl.client.GlobalOptions;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.Product;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the command-line client under the name {@code etcdutl}. */
@Tag("kv")
class EtcdutlIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Pattern SUBCOMMAND = Pattern.compile("(?m)^  (?!etcd)([a-z][a-z-]+) ");
  private static final Pattern FLAG = Pattern.compile("(?m)^ +(?:(-\\w), )?(--[a-z-]+)( \\w+)?  ");

  /** What Tidemark does not support, and the alternative that the error must name. */
  private static final Map<String, String> UNSUPPORTED =
      Map.of(
          "TIDEMARKCTL check", "etcd's own etcdctl",
          "TIDEMARKCTL make-mirror", "etcd's own etcdctl",
          "TIDEMARKCTL watch --interactive", "one 'watch KEY' command",
          "ETCDUTL completion fish", "--help",
          "ETCDUTL hashkv", "etcdctl endpoint hashkv",
          "ETCDUTL migrate", "etcdctl downgrade enable");

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();
  @TempDir Path directory;

  private final Map<String, String> env = new HashMap<>(ExternalCommand.TIDEMARKCTL_TIMEOUTS);
  private String input = "";

  @Test
  @RequiresEtcd37
  void acceptsEveryCommandAndFlagOfEtcd() {
    Map<String, String> rejected = new TreeMap<>();
    List<String> lines = new ArrayList<>();
    collectCommandLines("", lines);
    assertTrue(lines.contains(" snapshot restore --name=0"));
    for (String line : lines) {
      Result result = run(ETCDUTL, line + " --help");
      if (result.exitCode() != 0
          || !result.err().isEmpty()
          || !result.out().startsWith("Usage: etcdutl ")) {
        rejected.put(line, result.err());
      }
    }
    // The comparison relies on --help not hiding an unknown flag or command.
    assertEquals(1, run(ETCDUTL, "snapshot status --unknown --help").exitCode());
    assertTrue(run(ETCDUTL, "snapshot unknown --help").err().contains("unknown command"));
    assertEquals(Map.of(), rejected);
  }

  private static void collectCommandLines(String path, List<String> lines) {
    if (UNSUPPORTED.containsKey(ETCDUTL + path)) {
      return;
    }
    String help = reference(path + " --help");
    lines.add(path);
    List<String> subcommands = SUBCOMMAND.matcher(help).results().map(m -> m.group(1)).toList();
    subcommands.forEach(name -> collectCommandLines(path + " " + name, lines));
    if (subcommands.isEmpty()) { // The help of a command repeats the flags of its group.
      collectFlags(path, help, lines);
    }
  }

  private static void collectFlags(String path, String help, List<String> lines) {
    Matcher flag = FLAG.matcher(help);
    while (flag.find()) {
      boolean isBoolean = flag.group(3) == null;
      lines.add(path + " " + flag.group(2) + (isBoolean ? "" : "=0"));
      if (isBoolean && !flag.group(2).equals("--help")) {
        lines.add(path + " " + flag.group(2) + "=false");
      }
      if (flag.group(1) != null) {
        lines.add(path + " " + flag.group(1) + (isBoolean ? "" : " 0"));
      }
    }
  }

  @Test
  void unsupportedCommandsNameTheAlternative() {
    UNSUPPORTED.forEach((line, alternative) -> {
      String[] parts = line.split(" ", 2);
      Result result = run(ProgramName.valueOf(parts[0]), parts[1]);
      assertEquals(4, result.exitCode(), line);
      assertTrue(result.err().contains(alternative), result.err());
    });
  }

  @Test
  void theNameSelectsTheVersionAndTheCommands() {
    String version =
        " version: " + TidemarkVersion.reported(null).server() + "\nAPI version: 3.7\n";
    assertEquals("etcdutl" + version, output(ETCDUTL, "version"));
    assertTrue(run(ETCDUTL, "get a").err().endsWith("Run 'etcdutl --help' for usage.\n"));
    assertFalse(output(ETCDUTL, "snapshot status --help").contains("--endpoints"));
  }

  /** As in Kubernetes' guide, the restore gets neither the member's name nor its peer URL. */
  @Test
  void theRestoreRunbookWorks() throws IOException {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "restores a Tidemark data directory");
    Path wal = directory.resolve("wal");
    ProcessCluster cluster =
        clustersExtension.startEmbedded(
            ClusterSpec.of(1).withPeerTls().flags("--peer-auto-tls", "--wal-dir=" + wal));
    env.put("TIDEMARKCTL_ENDPOINTS", cluster.endpoint(0));
    Path file = directory.resolve("snapshot.db");
    output(TIDEMARKCTL, "put key saved");
    assertEquals("Snapshot saved at " + file + "\n", output(TIDEMARKCTL, "snapshot save " + file));
    output(TIDEMARKCTL, "put key lost");
    String status = output(ETCDUTL, "--write-out=table snapshot status " + file);
    assertTrue(status.contains("│        2 │          1 │"), status);

    cluster.kill(0);
    Path data = cluster.member(0).spec().dataDir();
    output(ETCDUTL, "defrag --data-dir " + data);
    Files.move(data, directory.resolve("old-data"));
    assertEquals(1, run(ETCDUTL, "defrag --data-dir " + data).exitCode());
    Files.createDirectories(data.resolve("lost+found"));
    String restore = "--data-dir " + data + " snapshot restore " + file + " --wal-dir " + wal;
    assertEquals(
        new Result(
            1,
            "",
            "Error: wal-dir \""
                + wal
                + "\" not empty or could not be read; it has files, so move it aside or give another directory\n"),
        run(ETCDUTL, restore));
    Files.move(wal, directory.resolve("old-wal"));
    output(ETCDUTL, restore);
    cluster.restart(0);

    assertEquals("key\nsaved\n", output(TIDEMARKCTL, "get key"));
    assertTrue(output(TIDEMARKCTL, "endpoint health --cluster").contains(" is healthy"));
    assertTrue(output(TIDEMARKCTL, "endpoint --cluster health").contains(" is healthy"));
    assertOtherCommandsWork();
  }

  private void assertOtherCommandsWork() throws IOException {
    assertEquals(
        "key\nsaved\n", output(TIDEMARKCTL, "get k --prefix --stream --keepalive-time=10s"));
    assertTrue(
        run(TIDEMARKCTL, "get key --max-recv-bytes=5").err().contains("exceeds maximum size 5"));
    assertTrue(output(TIDEMARKCTL, "endpoint hashkv -w table").contains("| HASH REVISION |"));
    assertTrue(
        output(TIDEMARKCTL, "endpoint hashkv -w json")
            .matches("\\[\\{\"Endpoint\":\".*\",\"HashKV\":\\{.*}}]\n"));

    Path script = directory.resolve("script");
    Files.writeString(script, "echo $1 $ETCD_WATCH_EVENT_TYPE $ETCD_WATCH_VALUE >$0.out; exit 3");
    assertEquals(
        new Result(1, "PUT\nkey\nsaved\n", "Error: sh: exit status 3\n"),
        run(TIDEMARKCTL, "watch key --rev 2 -- sh " + script + " -x"));
    assertEquals("-x \"PUT\" \"saved\"\n", Files.readString(directory.resolve("script.out")));
    assertEquals(3, run(TIDEMARKCTL, "lock --ttl 60 name sh " + script + " -x").exitCode());

    input = "value(\"key\") = \"other\"\n\nput key a\n\nget key\n\n";
    assertEquals(
        "compares:\nsuccess requests (get, put, del):\nfailure requests (get, put, del):\nFAILURE\n\nkey\nsaved\n",
        output(TIDEMARKCTL, "txn -i"));
    input = "secret\n";
    output(TIDEMARKCTL, "user add --interactive=false root");
    output(TIDEMARKCTL, "user grant-role root root");
    output(TIDEMARKCTL, "auth enable");
    assertEquals("key\nsaved\n", output(TIDEMARKCTL, "--user root:secret get key"));
    assertTrue(run(TIDEMARKCTL, "--auth-jwt-token x get key").err().contains("invalid auth token"));
  }

  private static String reference(String line) {
    String[] args = line.strip().split(" +", -1);
    Result result = EtcdBinaries.etcdutl(args).run(TIMEOUT);
    assertEquals(0, result.exitCode(), result.describe());
    return result.out() + result.err();
  }

  private String output(ProgramName program, String line) {
    Result result = run(program, line);
    assertEquals(0, result.exitCode(), result.describe());
    return result.out();
  }

  private Result run(ProgramName program, String line) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    CliContext context =
        new CliContext(
            new GlobalOptions(),
            new ByteArrayInputStream(input.getBytes(UTF_8)),
            new PrintStream(out, true, UTF_8),
            new PrintStream(err, true, UTF_8));
    int exitCode = CtlMain.run(program, line.strip().split(" +", -1), env, context);
    return new Result(exitCode, out.toString(UTF_8), err.toString(UTF_8));
  }
}
