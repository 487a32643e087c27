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
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests what the console shows while it has no current data. */
@Tag("console")
@Tag("long")
class ConsoleOutageIT {
  private static final List<String> ALL_VIEWS = List.of("1", "2", "3", "4", "5", "6", "7", "8");

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();
  private BrowserPage page;

  @BeforeEach
  void openBrowser(@TempDir Path directory) {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "Tidemark only");
    assumeTrue(Browser.isInstalled(), "Chromium is not installed");
    page = clusters.register(clusters.register(Browser.start(directory)).openPage(1360, 860));
  }

  @Test
  void headerExplainsEachOutageAndViewsShowTheirAge() {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(3));
    page.navigate(cluster.member(0).spec().clientUrl() + "/console/");
    awaitCurrent();

    cluster.member(0).pause();
    page.awaitTexts("#summary", "State unknown: m0 does not respond");
    awaitStale(ALL_VIEWS);
    cluster.member(0).resume();
    awaitCurrent();

    cluster.kill(1);
    cluster.kill(2);
    page.awaitTexts("#summary .bad + b", "No writes through m0: no quorum");
    page.awaitText("#advice", "m0 reaches only 1 of 3 voters. Start m1, m2,");
    awaitStale(List.of("3", "4", "6", "7")); // the views of replicated data
    cluster.restartAll(Set.of(1, 2));
    awaitCurrent();

    cluster.all().forEach(cluster::kill);
    page.awaitTexts("#summary", "State unknown: m0 does not respond");
    cluster.member(0).start();
    page.awaitText("#advice", "m0 reaches only 1 of 3 voters. Start m1, m2,");
    page.navigate(cluster.member(0).spec().clientUrl() + "/console/");
    page.awaitTexts(".card.unreachable h2", "m1", "m2");
    page.awaitText("#advice", "m0 reaches only 1 of 3 voters. Start m1, m2,");
    cluster.restartAll(Set.of(1, 2));
    awaitCurrent();

    cluster.kill(0);
    page.awaitTexts("#summary", "State unknown: m0 does not respond");
    awaitStale(ALL_VIEWS);
    assertEquals(List.of(), page.consoleErrors());
  }

  @Test
  void viewsForgetTheEventsOfAnotherHistory() {
    ProcessCluster cluster = clusters.start(ClusterSpec.of(1));
    cluster.client(0).put("old", "").orThrow();
    cluster.client(0).put("old", "").orThrow();
    page.navigate(cluster.member(0).spec().clientUrl() + "/console/#/keys");
    page.await("the revision", "document.querySelector('.slider input')?.max === '3'");
    cluster.kill(0);
    cluster.eraseData(0);
    cluster.restart(0);
    cluster.client(0).put("new", "").orThrow();
    page.await("the new revision", "document.querySelector('.slider input')?.max === '2'");
  }

  private void awaitCurrent() {
    page.awaitTexts("#summary .good + b", "Accepts writes");
    for (String view : ALL_VIEWS) {
      page.press(view);
      // Each view has loaded by the second poll of the members.
      page.evaluate("performance.clearResourceTimings()");
      page.await(
          "two polls", "performance.getEntriesByName(origin + '/console/api/members').length >= 2");
      page.awaitTexts(".notices p");
    }
  }

  private void awaitStale(List<String> views) {
    for (String view : views) {
      page.press(view);
      page.awaitText("#stale", " s old, from ");
    }
  }
}
