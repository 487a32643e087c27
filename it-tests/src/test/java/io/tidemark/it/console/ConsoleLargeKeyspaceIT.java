package io.tidemark.it.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.it.browser.Browser;
import io.tidemark.it.browser.BrowserPage;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Product;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Browses a large keyspace in the console's key tree, and prints how long each step takes. */
class ConsoleLargeKeyspaceIT {
  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();
  @TempDir Path directory;

  @BeforeEach
  void assumeTidemarkAndBrowser() {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "Tidemark only");
    assumeTrue(Browser.isInstalled(), "Chromium is not installed");
  }

  @Test
  @Tag("long")
  void browsesTwentyThousandKeys() {
    browse(20_000);
  }

  @Test
  @Tag("long")
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void browsesMillionKeys() {
    browse(1_000_000);
  }

  private void browse(int keys) {
    ProcessCluster cluster = clustersExtension.start(ClusterSpec.of(3));
    new ConsoleFixture(cluster.client(0)).putMany("/many/", keys);
    long half = cluster.client(0).status().orThrow().getHeader().getRevision() / 2;
    Browser browser = clustersExtension.register(Browser.start(directory));
    BrowserPage browserPage = browser.openPage(1360, 860);
    browserPage.navigate(cluster.member(1).spec().clientUrl() + "/console/#/members");
    browserPage.awaitText("#summary", "3 of 3 reachable");
    var unused =
        browserPage.evaluate(
            "window.longestTask = 0; new PerformanceObserver(list => list.getEntries().forEach("
                + "e => { window.longestTask = Math.max(window.longestTask, e.duration); }))"
                + ".observe({ entryTypes: ['longtask'] })");
    Map<String, Double> stepMillis = new TreeMap<>();
    stepMillis.put(
        "1 open the view",
        browserPage.measureMillis("location.hash = '#/keys'", rowCountScript(1) + " >= 1"));
    stepMillis.put(
        "2 open the first folder",
        browserPage.measureMillis(clickScript(1, 0), rowCountScript(2) + " >= 1"));
    stepMillis.put(
        "3 list nine subfolders",
        browserPage.measureMillis(clickScript(2, 0), rowCountScript(3) + " === 9"));
    stepMillis.put(
        "4 load a page of keys",
        browserPage.measureMillis(clickScript(3, 0), rowCountScript(4) + " === 201"));
    stepMillis.put(
        "5 load the next page",
        browserPage.measureMillis(
            "document.querySelector('.tree .load-more').click()", rowCountScript(4) + " === 401"));
    stepMillis.put(
        "6 go back to the middle revision",
        browserPage.measureMillis(
            "const s = document.querySelector('.slider input'); s.value = '"
                + half
                + "'; s.dispatchEvent(new Event('input'))",
            "document.querySelector('.past .tree[aria-busy=false]')"));
    browserPage.awaitText(".timeline .status", "Showing revision");
    stepMillis.put(
        "7 open a key with its history",
        browserPage.measureMillis(
            "document.querySelector('.tree [aria-level=\"4\"]').click()",
            "document.querySelector('.headline h2') && document.querySelector('.versions"
                + " button')"));
    stepMillis.put(
        "8 jump to a prefix",
        browserPage.measureMillis(
            "const f = document.querySelector('.prefix'); f.value = '/many/search/search-0'; "
                + "f.form.requestSubmit()",
            rowCountScript(1)
                + " > 9 && document.querySelector('.tree [aria-level=\"1\"] .bytes').textContent"
                + ".length === 5"));
    double longestTaskMillis = browserPage.evaluate("window.longestTask").getAsDouble();
    System.out.println(
        keys + " keys: " + stepMillis + ", longest task " + longestTaskMillis + " ms");
    assertEquals(List.of(), browserPage.consoleErrors());
    browserPage.close();
  }

  private static String rowCountScript(int level) {
    return "document.querySelectorAll('.tree [aria-level=\"" + level + "\"]').length";
  }

  private static String clickScript(int level, int row) {
    return "document.querySelectorAll('.tree [aria-level=\"" + level + "\"]')[" + row + "].click()";
  }
}
