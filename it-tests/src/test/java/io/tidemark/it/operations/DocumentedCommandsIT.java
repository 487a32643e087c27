package io.tidemark.it.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.it.browser.Browser;
import io.tidemark.it.browser.BrowserPage;
import io.tidemark.it.support.CodeBlock;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Result;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the {@code sh} blocks of a document as one script, with free ports in place of the defaults
 * of {@code scripts/cluster}. If a {@code text} block follows, the script must print its lines in
 * order; numbers may differ.
 *
 * <p>The regular test suite covers the README; the long tests cover every listed document. {@code
 * OperationsPagesIT} runs the pages that need several machines.
 */
@Timeout(value = 7, unit = TimeUnit.MINUTES)
class DocumentedCommandsIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(6);

  private static final Path KUBERNETES = Product.repositoryRoot().resolve(".tools/kubernetes/bin");

  /** Maps each document in {@code docs} to a string that its commands must print. */
  private static final Map<String, String> EXPECTED_OUTPUT =
      Map.ofEntries(
          Map.entry("getting-started/install.md", "\nOK\n"),
          Map.entry("getting-started/quick-start.md", "\nstill here\n"),
          Map.entry("getting-started/tour.md", "holding the lock\n"),
          Map.entry("operations/maintenance.md", "Snapshot saved at backup.db\n"),
          Map.entry("guides/tenants.md", "\"max_keys\":100000"),
          Map.entry("guides/watch-options.md", "\n/pods/a\nrunning\n"),
          Map.entry("operations/upgrading.md", "Downgrade cancel success"),
          Map.entry("operations/audit-log.md", "\"result\":\"denied\""));

  /** The options of {@code scripts/cluster up} for the documents that assume a running cluster. */
  private static final Map<String, String> CLUSTER_OPTIONS =
      Map.of(
          "guides/tenants.md", "-n 1",
          "operations/maintenance.md", "-n 3",
          "operations/upgrading.md", "-n 3",
          "operations/audit-log.md",
              "-n 1 -- --audit-log-path \"$PWD/audit.log\" --root-password secret");

  @TempDir Path directory;
  private int basePort;

  @BeforeEach
  void choosePorts() {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "applies only to Tidemark");
    basePort = PortAllocator.allocateBlock(50);
  }

  @AfterEach
  void stopClusters() throws IOException {
    try (var children = Files.list(directory)) {
      for (Path data : children.filter(d -> Files.exists(d.resolve("cluster.conf"))).toList()) {
        ExternalCommand.of(Product.script("cluster").toString(), "down", "--data", data.toString())
            .run(TIMEOUT);
      }
    }
  }

  @Tag("console")
  @Test
  void readmeCommandsWork() throws IOException {
    run("../README.md");
  }

  @Tag("long")
  @ParameterizedTest
  @MethodSource("pages")
  void commandsOfEveryPageWork(String page) throws IOException {
    System.out.println("running the commands of docs/" + page);
    Result result = run(page);
    assertTrue(result.out().contains(EXPECTED_OUTPUT.getOrDefault(page, "")), result::describe);
  }

  /**
   * Follows the guide with a real API server, and finds the same change in the console. {@code
   * -Dconsole.images=docs/images} regenerates the screenshot of the guide and the README.
   */
  @Tag("long")
  @Test
  void theHistoryGuideFindsAndUndoesAChangeInKubernetes() throws IOException {
    assumeTrue(Files.isDirectory(KUBERNETES), "needs Kubernetes: run scripts/tools kubernetes");
    assumeTrue(Browser.isInstalled(), "Chromium is not installed");
    List<CodeBlock> blocks = blocksOf("guides/history.md");
    try {
      int namespace =
          IntStream.range(0, blocks.size())
              .filter(i -> blocks.get(i).script().contains("kube-controller-manager"))
              .findFirst()
              .orElseThrow();
      String output = run("", blocks.subList(0, namespace)).out();
      assertTrue(
          output.contains("\nreplicas: 3\n") && output.contains("    +   replicas: 0\n"), output);
      findTheChangeInTheConsole();
      output = run("", blocks.subList(namespace, blocks.size() - 1)).out();
      assertTrue(output.contains("\nthe same 3 pods are back\n"), output);
    } finally {
      run("", blocks.subList(blocks.size() - 1, blocks.size()));
    }
  }

  private void findTheChangeInTheConsole() throws IOException {
    try (Browser browser = Browser.start(Files.createDirectory(directory.resolve("browser")));
        BrowserPage page = browser.openPage(1360, 640)) {
      page.navigate("http://127.0.0.1:" + basePort + "/console/#/changes");
      page.awaitText(".status", " changes.");
      page.press("/");
      page.type("/registry/");
      page.evaluate("document.querySelector('input[name=excluded]').focus()");
      page.type("/registry/leases/ /registry/events/");
      page.press("Enter");
      page.await(
          "the update before the revert",
          "(window.scaled = [...document.querySelectorAll('.change-row')]"
              + ".filter(row => !row.parentNode.textContent.includes('/app/') && /update.*deployments/.test(row.textContent))[1])");
      page.evaluate("scaled.click(); document.activeElement.blur()");
      page.awaitTexts(".diff .added", "+\ngeneration: 2", "+\nreplicas: 0");
      String images = System.getProperty("console.images");
      if (images != null) {
        page.screenshot(Product.repositoryRoot().resolve(images).resolve("changes.png"));
      }
      assertEquals(List.of(), page.consoleErrors());
    }
  }

  static List<String> pages() {
    return List.copyOf(new TreeSet<>(EXPECTED_OUTPUT.keySet()));
  }

  private static List<CodeBlock> blocksOf(String page) throws IOException {
    return CodeBlock.parse(
        Files.readString(Product.repositoryRoot().resolve("docs").resolve(page)));
  }

  private Result run(String page) throws IOException {
    String options = CLUSTER_OPTIONS.get(page);
    return run(
        options == null ? "" : "scripts/cluster up --detach --data data " + options + "\n",
        blocksOf(page));
  }

  private Result run(String setup, List<CodeBlock> blocks) {
    String script = setup + blocks.stream().map(CodeBlock::script).collect(Collectors.joining());
    script = withFreePorts(script).replace("scripts/", Product.repositoryRoot() + "/scripts/");
    Result result =
        ExternalCommand.of(List.of("bash", "-euo", "pipefail", "-c", "exec 2>&1\n" + script))
            .env(
                Map.of(
                    "TIDEMARKCTL_ENDPOINTS",
                    "127.0.0.1:" + basePort,
                    "TIDEMARK_JVM_FLAGS",
                    MemberProcess.JVM_FLAGS))
            .env(
                Map.of(
                    "PATH",
                    EtcdBinaries.directory()
                        + ":"
                        + Product.installation()
                        + "/bin:"
                        + KUBERNETES
                        + ":"
                        + System.getenv("PATH")))
            .inDirectory(directory)
            .run(TIMEOUT);
    assertEquals(0, result.exitCode(), result::describe);
    blocks.forEach(block -> block.assertPrintedIn(result.out()));
    return result;
  }

  private String withFreePorts(String script) {
    String rewritten =
        Pattern.compile("127\\.0\\.0\\.1:([2-5]?)(23(?:79|80))\\b")
            .matcher(script)
            .replaceAll(port -> Matcher.quoteReplacement("127.0.0.1:" + mapPort(port)));
    return rewritten
        .replace("scripts/cluster up", "scripts/cluster up --base-port " + basePort)
        .replace("6443", Integer.toString(basePort + 9));
  }

  private int mapPort(MatchResult port) {
    int member = port.group(1).isEmpty() ? 0 : Integer.parseInt(port.group(1)) - 1;
    return basePort + 10 * member + (port.group(2).equals("2380") ? 1 : 0);
  }
}
