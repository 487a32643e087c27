package io.tidemark.it.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.it.harness.ClusterSpec;
import io.tidemark.it.harness.ProcessCluster;
import io.tidemark.it.process.EtcdBinaries;
import io.tidemark.it.process.ExternalCommand;
import io.tidemark.it.process.ExternalCommand.Result;
import io.tidemark.it.process.MemberProcess;
import io.tidemark.it.process.PortAllocator;
import io.tidemark.it.process.Product;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the {@code sh} blocks of a document as one script, unchanged except that free ports replace
 * those of {@code scripts/cluster}. The lines of a {@code text} block that follows one must be
 * printed in that order; numbers may differ. The gate runs the README and the operations page; the
 * long tier runs every page.
 */
@Timeout(value = 7, unit = TimeUnit.MINUTES)
class DocumentedCommandsIT {
  private static final Duration LIMIT = Duration.ofMinutes(6);
  private static final Pattern BLOCK =
      Pattern.compile("(?ms)^```sh\n(.*?)^```$(?:\n\n^```text\n(.*?)^```$)?");

  /** Ids, numbers with what belongs to them, and who happens to lead, differ from run to run. */
  private static final Pattern ID = Pattern.compile("\\b(?=[a-f]*\\d)[0-9a-f]{12,16}\\b");

  private static final Pattern NUMBER = Pattern.compile("\\d[\\d.]*");
  private static final Pattern EITHER = Pattern.compile("\\b(true|false)\\b");
  private static final Pattern FILLING = Pattern.compile("[-\\s]+");

  private static final String MIGRATION = "migrating-from-etcd.md";

  /** The pages in {@code docs}, each with a text that its commands print. */
  private static final Map<String, String> EXPECTED_OUTPUT =
      Map.ofEntries(
          Map.entry("tour.md", "holding the lock\n"),
          Map.entry("operations.md", "Snapshot saved at backup.db\n"),
          Map.entry("membership.md", ", started, n4, "),
          Map.entry("disaster-recovery.md", "\ngreeting\nhello\n"),
          Map.entry(MIGRATION, "\ngreeting\nhello\n"));

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();
  @TempDir Path directory;
  private int base;

  @BeforeEach
  void choosePorts() {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "ours only");
    base = PortAllocator.block(50);
  }

  @AfterEach
  void leaveNothingRunning() throws IOException {
    try (var children = Files.list(directory)) {
      for (Path data : children.filter(d -> Files.exists(d.resolve("cluster.conf"))).toList()) {
        ExternalCommand.of(Product.script("cluster").toString(), "down", "--data", data.toString())
            .run(LIMIT);
      }
    }
  }

  @Tag("console")
  @Test
  void readme() throws IOException {
    run("../README.md", Map.of());
  }

  @Tag("operations")
  @Test
  void operationsPage() throws IOException {
    runPage("operations.md");
  }

  @Tag("long")
  @ParameterizedTest
  @MethodSource("pages")
  void everyPage(String page) throws IOException {
    runPage(page);
  }

  static List<String> pages() {
    return List.copyOf(new TreeSet<>(EXPECTED_OUTPUT.keySet()));
  }

  private void runPage(String page) throws IOException {
    System.out.println("running the commands of docs/" + page);
    Result ended = page.equals(MIGRATION) ? migrateFromEtcd() : run(page, Map.of());
    assertTrue(ended.out().contains(EXPECTED_OUTPUT.getOrDefault(page, "")), ended::all);
  }

  private Result migrateFromEtcd() throws IOException {
    assumeTrue(EtcdBinaries.hasReference(), RequiresEtcd37.REASON);
    ProcessCluster etcd = clusters.start(ClusterSpec.of(1, Product.ETCD));
    etcd.client(0).put("greeting", "hello").answer();
    Result ended = run(MIGRATION, Map.of("127.0.0.1:12379", etcd.endpoint(0)));
    assertTrue(Files.exists(directory.resolve("back.etcd/member/snap/db")));
    return ended;
  }

  private Result run(String page, Map<String, String> more) throws IOException {
    String text = Files.readString(Product.checkout().resolve("docs").resolve(page));
    List<MatchResult> blocks = BLOCK.matcher(text).results().toList();
    String script = blocks.stream().map(block -> block.group(1)).collect(Collectors.joining());
    for (Map.Entry<String, String> replaced : more.entrySet()) {
      script = script.replace(replaced.getKey(), replaced.getValue());
    }
    script = onFreePorts(script).replace("scripts/", Product.checkout() + "/scripts/");
    Result ended =
        ExternalCommand.of(List.of("bash", "-euo", "pipefail", "-c", "exec 2>&1\n" + script))
            .env(
                Map.of(
                    "TIDEMARKCTL_ENDPOINTS",
                    "127.0.0.1:" + base,
                    "TIDEMARK_JVM_FLAGS",
                    MemberProcess.JVM_FLAGS))
            .env(Map.of("PATH", EtcdBinaries.directory() + ":" + System.getenv("PATH")))
            .in(directory)
            .run(LIMIT);
    assertEquals(0, ended.code(), ended::all);
    for (MatchResult block : blocks) {
      if (block.group(2) != null) {
        assertShown(block.group(2), ended);
      }
    }
    return ended;
  }

  private static void assertShown(String output, Result ended) {
    Iterator<String> printed = ended.out().lines().map(DocumentedCommandsIT::plain).iterator();
    for (String line : output.lines().toList()) {
      boolean found = false;
      while (!found && printed.hasNext()) {
        found = printed.next().equals(plain(line));
      }
      assertTrue(found, () -> "not printed, or not in this order: " + line + "\n" + ended.all());
    }
  }

  private static String plain(String line) {
    String text = ID.matcher(line).replaceAll("#");
    text = NUMBER.matcher(text).replaceAll("#");
    text = EITHER.matcher(text).replaceAll("#");
    return FILLING.matcher(text).replaceAll(" ").strip();
  }

  private String onFreePorts(String script) {
    String ported =
        Pattern.compile("127\\.0\\.0\\.1:([2-5]?)(23(?:79|80))\\b")
            .matcher(script)
            .replaceAll(port -> Matcher.quoteReplacement("127.0.0.1:" + free(port)));
    return ported.replace("scripts/cluster up", "scripts/cluster up --base-port " + base);
  }

  private int free(MatchResult port) {
    int member = port.group(1).isEmpty() ? 0 : Integer.parseInt(port.group(1)) - 1;
    return base + 10 * member + (port.group(2).equals("2380") ? 1 : 0);
  }
}
