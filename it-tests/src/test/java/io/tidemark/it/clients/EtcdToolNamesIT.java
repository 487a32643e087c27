package io.tidemark.it.clients;

import static io.tidemark.ctl.ProgramName.ETCDCTL;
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
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the command-line client under the names {@code etcdctl} and {@code etcdutl}. */
@Tag("kv")
class EtcdToolNamesIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Pattern SUBCOMMAND = Pattern.compile("(?m)^  (?!etcd)([a-z][a-z-]+) ");
  private static final Pattern FLAG = Pattern.compile("(?m)^ +(?:(-\\w), )?(--[a-z-]+)( \\w+)?  ");

  /** What Tidemark does not support, and the alternative that the error must name. */
  private static final Map<String, String> UNSUPPORTED =
      Map.of(
          "ETCDCTL check", "etcd's own etcdctl",
          "ETCDCTL make-mirror", "etcd's own etcdctl",
          "ETCDCTL completion fish", "--help",
          "ETCDCTL watch --interactive", "one 'watch KEY' command",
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
    for (ProgramName program : List.of(ETCDCTL, ETCDUTL)) {
      lines.clear();
      collectCommandLines(program, "", lines);
      assertTrue(lines.contains(" snapshot " + (program == ETCDCTL ? "save" : "restore --name=0")));
      if (program == ETCDCTL) {
        collectFlags(" version", reference(ETCDCTL, "options"), lines);
        assertTrue(lines.contains(" version --insecure-transport=false"));
      }
      for (String line : lines) {
        Result result = run(program, line + " --help");
        String usage = "Usage: " + program.name().toLowerCase(Locale.ROOT) + " ";
        if (result.exitCode() != 0 || !result.err().isEmpty() || !result.out().startsWith(usage)) {
          rejected.put(program + line, result.err());
        }
      }
      // The comparison relies on --help not hiding an unknown flag or command.
      assertEquals(1, run(program, "snapshot status --unknown --help").exitCode());
      assertTrue(run(program, "snapshot unknown --help").err().contains("unknown command"));
    }
    assertEquals(Map.of(), rejected);
  }

  private static void collectCommandLines(ProgramName program, String path, List<String> lines) {
    if (UNSUPPORTED.containsKey(program + path)) {
      return;
    }
    String help = reference(program, path + " --help");
    lines.add(path);
    List<String> subcommands = SUBCOMMAND.matcher(help).results().map(m -> m.group(1)).toList();
    subcommands.forEach(name -> collectCommandLines(program, path + " " + name, lines));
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
    UNSUPPORTED.forEach(
        (line, alternative) -> {
          String[] parts = line.split(" ", 2);
          Result result = run(ProgramName.valueOf(parts[0]), parts[1]);
          assertEquals(4, result.exitCode(), line);
          assertTrue(result.err().contains(alternative), result.err());
        });
  }

  @Test
  void theNameSelectsTheVersionTheCommandsAndTheEnvironment() {
    String version =
        " version: " + TidemarkVersion.reported(null).server() + "\nAPI version: 3.7\n";
    assertEquals("etcdctl" + version, output(ETCDCTL, "version"));
    assertEquals("etcdutl" + version, output(ETCDUTL, "version"));
    assertTrue(run(ETCDUTL, "get a").err().endsWith("Run 'etcdutl --help' for usage.\n"));
    assertFalse(output(ETCDUTL, "snapshot status --help").contains("--endpoints"));

    env.put("TIDEMARKCTL_ENDPOINTS", "ours");
    assertTrue(run(ETCDCTL, "get a").err().contains("\"ours\""));
    env.put("ETCDCTL_ENDPOINTS", "theirs");
    assertTrue(run(ETCDCTL, "get a").err().contains("\"theirs\""));
    assertTrue(run(TIDEMARKCTL, "get a").err().contains("\"ours\""));
    assertEquals(
        new Result(
            1,
            "",
            "Error: conflicting environment variable ETCDCTL_ENDPOINTS; unset it or omit its flag\n"),
        run(ETCDCTL, "--endpoints a:1 get a"));
  }

  /** As in Kubernetes' guide, the restore gets neither the member's name nor its peer URL. */
  @Test
  void theRestoreRunbookWorks() throws IOException {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "restores a Tidemark data directory");
    Path wal = directory.resolve("wal");
    ProcessCluster cluster =
        clustersExtension.startEmbedded(
            ClusterSpec.of(1).withPeerTls().flags("--peer-auto-tls", "--wal-dir=" + wal));
    env.put("ETCDCTL_API", "3");
    env.put("ETCDCTL_ENDPOINTS", cluster.endpoint(0));
    Path file = directory.resolve("snapshot.db");
    output(ETCDCTL, "put key saved");
    assertEquals(
        "Snapshot saved at " + file + "\nServer version 3.7.0\n",
        output(ETCDCTL, "snapshot save " + file));
    output(ETCDCTL, "put key lost");
    String status = output(ETCDUTL, "--write-out=table snapshot status " + file);
    assertTrue(status.contains("│        2 │          1 │"), status);
    assertEquals(status, output(ETCDCTL, "snapshot status " + file + " -w table"));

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

    assertEquals("key\nsaved\n", output(ETCDCTL, "get key"));
    assertTrue(output(ETCDCTL, "endpoint health --cluster").contains(" is healthy"));
    assertTrue(output(ETCDCTL, "endpoint --cluster health").contains(" is healthy"));
    assertOtherEtcdctlFormsWork();
  }

  private void assertOtherEtcdctlFormsWork() throws IOException {
    assertEquals("key\nsaved\n", output(ETCDCTL, "get k l surplus"));
    Path etcdctl =
        Files.createSymbolicLink(
            directory.resolve("etcdctl"), Product.installation().resolve("bin/tidemarkctl"));
    ExternalCommand binary =
        ExternalCommand.of("sh", "-c", "k=$(printf '\\377'); \"$0\" put $k $k$k")
            .withArgs(etcdctl.toString())
            .env(env);
    assertEquals(new Result(0, "OK\n", ""), binary.run(TIMEOUT));
    assertEquals("\\xff\n\\xff\\xff\n", output(ETCDCTL, "get z --from-key --hex"));
    assertEquals("key\nsaved\n", output(ETCDCTL, "get k --prefix --stream --keepalive-time=10s"));
    assertTrue(run(ETCDCTL, "get key --max-recv-bytes=5").err().contains("exceeds maximum size 5"));
    assertTrue(output(ETCDCTL, "endpoint hashkv -w table").contains("│ HASH REVISION │"));
    assertTrue(
        output(ETCDCTL, "endpoint hashkv -w json")
            .matches("\\[\\{\"Endpoint\":\".*\",\"HashKV\":\\{.*}}]\n"));

    Path script = directory.resolve("script");
    Files.writeString(script, "echo $1 $ETCD_WATCH_EVENT_TYPE $ETCD_WATCH_VALUE >$0.out; exit 3");
    assertEquals(
        new Result(1, "PUT\nkey\nsaved\n", "Error: sh: exit status 3\n"),
        run(ETCDCTL, "watch key --rev 2 -- sh " + script + " -x"));
    assertEquals("-x \"PUT\" \"saved\"\n", Files.readString(directory.resolve("script.out")));
    assertEquals(3, run(ETCDCTL, "lock name --ttl 60 -- sh " + script + " -x").exitCode());

    input = "value(\"key\") = \"other\"\n\nput key a\n\nget key\n\n";
    assertEquals(
        "compares:\nsuccess requests (get, put, del):\nfailure requests (get, put, del):\nFAILURE\n\nkey\nsaved\n",
        output(ETCDCTL, "txn -i"));
    input = "secret ignored\n";
    output(ETCDCTL, "user add --interactive=false root");
    output(ETCDCTL, "user grant-role root root");
    output(ETCDCTL, "auth enable");
    assertEquals("key\nsaved\n", output(ETCDCTL, "--user root:secret get key"));
    assertTrue(run(ETCDCTL, "--auth-jwt-token x get key").err().contains("invalid auth token"));
  }

  private static String reference(ProgramName program, String line) {
    String[] args = line.strip().split(" +", -1);
    Result result =
        (program == ETCDCTL ? EtcdBinaries.etcdctl(args) : EtcdBinaries.etcdutl(args)).run(TIMEOUT);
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
