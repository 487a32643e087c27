package io.tidemark.it.console;

import static io.tidemark.it.console.ConsoleFixture.field;
import static io.tidemark.it.console.ConsoleFixture.kubernetesValue;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonPrimitive;
import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.it.browser.Browser;
import io.tidemark.it.browser.BrowserPage;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Product;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Year;
import java.time.ZoneId;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests every view of the console in a browser, against a cluster whose leader fails midway. */
@Tag("console")
class ConsoleIT {
  /**
   * Where to save screenshots, or null for none. {@code -Dconsole.images=docs/images} regenerates
   * those in the documentation.
   */
  private static final @Nullable String SCREENSHOT_DIR = System.getProperty("console.images");

  private static final String TREE_ROW = ".tree [role=treeitem]";

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();
  @TempDir static Path directory;

  private static ProcessCluster cluster;
  private static Browser browser;
  private static ConsoleFixture fixture;

  private BrowserPage browserPage;
  private int servingMember;

  @BeforeAll
  static void start() {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "Tidemark only");
    assumeTrue(Browser.isInstalled(), "Chromium is not installed");
    cluster = CLUSTERS.startEmbedded(ClusterSpec.of(3));
    browser = CLUSTERS.register(Browser.start(directory));
    fixture = new ConsoleFixture(cluster.client(0));
    fixture.populate();
  }

  /** Opens the console on a follower. */
  @BeforeEach
  void open() {
    servingMember = cluster.otherThan(cluster.awaitLeader());
    browserPage = browser.openPage(1360, 860);
    browserPage.setColorScheme("light");
    visit("/members");
    browserPage.awaitText("#summary", "3 of 3 reachable");
  }

  @AfterEach
  void assertNoBrowserErrors() {
    var unused = browserPage.evaluate("localStorage.clear()");
    assertEquals(List.of(), browserPage.consoleErrors());
    browserPage.close();
  }

  private void visit(String route) {
    browserPage.navigate("about:blank");
    browserPage.navigate(cluster.member(servingMember).spec().clientUrl() + "/console/#" + route);
  }

  private void screenshot(String name) {
    if (SCREENSHOT_DIR == null) {
      return;
    }
    browserPage.resize(1360, 860, 1.25);
    browserPage.screenshot(Product.repositoryRoot().resolve(SCREENSHOT_DIR).resolve(name + ".png"));
    browserPage.resize(1360, 860, 1);
  }

  private void selectKey(String key) {
    String encoded =
        Base64.getEncoder()
            .encodeToString(key.getBytes(StandardCharsets.UTF_8))
            .replace("=", "%3D");
    var unused =
        browserPage.evaluate("location.hash = '#/keys?key=" + encoded.replace("+", "%2B") + "'");
  }

  @Test
  void everyViewWorksAcrossLeaderChange() {
    int leader = cluster.awaitLeader();
    browserPage.awaitTexts(".card h2", "m0", "m1", "m2");
    browserPage.awaitTexts(".card.leader h2", "m" + leader);
    browserPage.awaitTexts("#summary .good + b", "Accepts writes");
    browserPage.awaitText("#identity", "m" + servingMember);

    checkKeysView();
    checkWatchFeed();
    checkLeasesView();
    checkAlarmsView();
    checkWatchersView();
    checkClientsView();
    checkRatesView();

    browserPage.press("1");
    cluster.kill(leader);
    browserPage.awaitText(".card.unreachable h2", "m" + leader);
    int next = cluster.awaitLeader(cluster.allBut(leader));
    browserPage.awaitTexts(".card.leader h2", "m" + next);
    browserPage.awaitText(".events", "m" + next + " is leader");
    browserPage.awaitText(".events", "m" + leader + " is unreachable");
    browserPage.awaitTexts("#summary .warn + b", "Accepts writes");
    browserPage.awaitText("#advice", "Unreachable or without a leader: m" + leader + ".");
    screenshot("members");

    browserPage.press("8");
    browserPage.awaitTexts(
        "main .error", "This list is incomplete: no response from m" + leader + ".");

    browserPage.press("5");
    browserPage.awaitTexts(".watchers .unknown td", "m" + leader, "No response", "unknown");
    browserPage.awaitTexts(".card.unreachable h2", "m" + leader);
    browserPage.awaitText("main .status", "0 watchers on 2 of 3 members");
    assertEquals(List.of(), browserPage.texts("main .empty"));
    screenshot("watchers-unknown");

    checkWatchFeedResumes(next);

    cluster.restart(leader);
    browserPage.press("1");
    browserPage.awaitText(".events", "m" + leader + " is reachable again");
    browserPage.awaitText("#summary", "3 of 3 reachable");
  }

  private void checkKeysView() {
    browserPage.press("3");
    browserPage.awaitText(TREE_ROW, "▸\n/\n928");
    browserPage.press("k");
    browserPage.press("ArrowDown");
    browserPage.press("ArrowRight");
    browserPage.awaitTexts(
        TREE_ROW + "[aria-level='2']", "▸\nconfig/\n10", "▸\nregistry/\n900", "▸\nservices/\n18");
    selectKey(ConsoleFixture.FLAGS_KEY);
    browserPage.awaitTexts(".headline h2", ConsoleFixture.FLAGS_KEY);
    browserPage.awaitText(".json", "\"budget\": 12345678901234567890");
    browserPage.awaitTexts(
        ".versions button span:first-of-type", "updated", "updated", "updated", "created");
    browserPage.awaitTexts(
        ".diff .added",
        "+\nbudget: 12345678901234567890",
        "+\nregions:",
        "+\n- ams",
        "+\n- fra",
        "+\ntimeoutMs: 380");
    screenshot("keys");
    browserPage.press("x");
    browserPage.awaitText("pre.code", "000000  7b 22 72 65");
    browserPage.press("t");
    browserPage.awaitText("pre.code", "{\"retries\":5,\"timeoutMs\":380");
    browserPage.press("j");
    checkKeyHistory();
    checkUsage();
  }

  private void checkUsage() {
    String names = ".usage td button .bytes";
    var unused =
        browserPage.evaluate(
            "document.querySelector('.prefix').value = '/'; document.querySelector('.by-size').click()");
    browserPage.awaitTexts(names, "registry/", "config/", "services/");
    browserPage.awaitTexts(".usage td:nth-child(2)", "928", "900", "10", "18");
    unused = browserPage.evaluate("document.querySelector('.usage td button').click()");
    browserPage.awaitTexts(names, "registry/", "pods/", "config/", "services/");
    browserPage.awaitText(".usage .toolbar", "Sizes from");
    screenshot("usage");
    unused =
        browserPage.evaluate(
            "document.querySelector('.prefix').value = ''; document.querySelector('.by-size').click()");
  }

  /**
   * Steps back two versions of the key. Folders that were created after that revision must
   * disappear.
   */
  private void checkKeyHistory() {
    browserPage.press(",");
    browserPage.awaitText(".status", "Showing revision");
    browserPage.awaitText(".json", "\"timeoutMs\": 400");
    browserPage.press(",");
    browserPage.awaitText(".json", "\"timeoutMs\": 250");
    browserPage.awaitTexts(".diff .removed", "-\nretries: 3");
    browserPage.awaitTexts(".diff .added", "+\nretries: 5");
    browserPage.awaitTexts(TREE_ROW + "[aria-level='2']", "▾\nconfig/\n9", "▸\nregistry/\n900");
    String year = Year.now(ZoneId.systemDefault()) + "-";
    browserPage.awaitText(".timeline .time", year);
    browserPage.awaitText(".versions .origin", year);
    screenshot("history");
    browserPage.press("n");
    browserPage.awaitTexts(".timeline .status", "Showing the current revision");
    browserPage.awaitText(".json", "\"timeoutMs\": 380");
  }

  private void checkWatchFeed() {
    browserPage.press("4");
    browserPage.awaitText(".status", "Watching: 0 events.");
    watchPrefix("/live/");
    fixture.put("/live/a", "one");
    fixture.put("/live/a", "two");
    var deleted = cluster.client(0).delete("/live/a").orThrow();
    browserPage.awaitTexts(".feed .pill", "delete", "update", "create");
    browserPage.awaitTexts(".feed td.key", "/live/a", "/live/a", "/live/a");
    browserPage.awaitTexts(".feed td.text", "two", "two", "one");
    screenshot("watch");

    // The feed has no watcher while its tab is hidden or another view is open.
    setHidden(true);
    awaitWatchers(0);
    setHidden(false);
    awaitWatchers(1);
    browserPage.press("1");
    awaitWatchers(0);
  }

  private void setHidden(boolean hidden) {
    browserPage.evaluate(
        "Object.defineProperty(document, 'hidden', {configurable: true, value: "
            + hidden
            + "}); document.dispatchEvent(new Event('visibilitychange'))");
  }

  private void awaitWatchers(int count) {
    Await.until(
        count + " watchers",
        Duration.ofSeconds(30),
        () -> cluster.metrics(servingMember).get("etcd_debugging_mvcc_watcher_total") == count);
  }

  private void watchPrefix(String prefix) {
    browserPage.click(".stop");
    browserPage.awaitText(".status", "Stopped.");
    browserPage.press("/");
    browserPage.type(prefix);
    browserPage.press("Enter");
    browserPage.awaitText(".status", "Watching: 0 events.");
    browserPage.press("Escape"); // removes the focus from the input
  }

  private void checkWatchFeedResumes(int viaMember) {
    long revision =
        cluster.client(viaMember).put("/live/b", "after").orThrow().getHeader().getRevision();
    browserPage.press("4");
    browserPage.awaitText(".feed td.key", "/live/b");
    assertTrue(
        browserPage.texts(".feed td.number").get(0).replace(",", "").equals("" + revision),
        () -> "newest first: " + browserPage.texts(".feed td.number"));
    assertEquals(4, browserPage.texts(".feed td.key").size(), "no event may be duplicated or lost");
  }

  private void checkLeasesView() {
    browserPage.press("6");
    browserPage.awaitText("main .subtitle", "9 total.");
    browserPage.await("the TTL gauges", "document.querySelectorAll('.leases .gauge').length === 9");
    browserPage.awaitText(".leases td", "/services/cart/nrt");
    screenshot("leases");
  }

  private void checkClientsView() {
    browserPage.press("8");
    browserPage.awaitText(".clients td.key", "127.0.0.1:");
    browserPage.awaitText(".clients td.key", " (console)");
    for (int member = 0; member < 3; member++) {
      browserPage.awaitText(".clients td:nth-child(2)", "m" + member);
    }
    screenshot("clients");
  }

  private void checkAlarmsView() {
    browserPage.press("7");
    browserPage.awaitText("main .empty", "No alarms");
    var maintenance = MaintenanceGrpc.newBlockingStub(cluster.client(0).channel());
    AlarmRequest raise =
        AlarmRequest.newBuilder()
            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
            .setMemberID(cluster.client(1).status().orThrow().getHeader().getMemberId())
            .setAlarm(AlarmType.NOSPACE)
            .build();
    var raised = maintenance.alarm(raise);
    browserPage.awaitTexts(".alarm h2", "NOSPACE");
    browserPage.awaitTexts(".alarm .pill", "m1");
    browserPage.awaitTexts("#summary .bad + b", "Writes rejected: NOSPACE alarm");
    browserPage.awaitText("#advice", "Delete keys and compact");
    screenshot("alarms");
    var corrupt = maintenance.alarm(raise.toBuilder().setAlarm(AlarmType.CORRUPT).build());
    browserPage.awaitTexts("#summary .bad + b", "Writes rejected: CORRUPT and NOSPACE alarm");
    for (AlarmType type : List.of(AlarmType.CORRUPT, AlarmType.NOSPACE)) {
      var disarmed =
          maintenance.alarm(
              raise.toBuilder()
                  .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                  .setAlarm(type)
                  .build());
    }
    browserPage.awaitText("main .empty", "No alarms");
  }

  /** Checks that a client that stops reading is listed with its address and watched range. */
  private void checkWatchersView() {
    browserPage.press("5");
    browserPage.press("/");
    browserPage.type("/big/1");
    browserPage.press("Enter");
    browserPage.press("Escape");
    browserPage.awaitText("main .empty", "No watchers");
    try (StalledWatchClient stalled =
        StalledWatchClient.open(cluster.member(0).spec().clientUrl(), "/big/")) {
      browserPage.awaitTexts(".watchers .pill", "synced");
      long revision = fixture.put("/other", "");
      browserPage.awaitTexts(
          ".watchers td",
          "m0",
          stalled.address(),
          "-",
          "/big/*",
          "synced",
          "0",
          "" + (revision + 1),
          "0");
      String value = "x".repeat(500_000);
      for (int i = 0; i < 60; i++) {
        fixture.put("/big/" + i % 3, value);
      }
      browserPage.awaitTexts(".watchers .pill", "victim");
      browserPage.await(
          "the next revision and the lag to add up",
          "[...document.querySelectorAll('.watchers td')].slice(6).reduce((sum, td) => sum + Number(td.innerText), 0) === "
              + (revision + 61));
      browserPage.awaitTexts("[data-member=m0] [data-state=victims]", "1");
      assertEquals(1, cluster.metrics(0).get("tidemark_watch_victims"));
      assertEquals(1, cluster.metrics(0).get("etcd_debugging_mvcc_slow_watcher_total"));
      screenshot("watchers");
    }
    browserPage.awaitText("main .empty", "No watchers");
  }

  private void checkRatesView() {
    browserPage.press("2");
    browserPage.awaitText(".plot h2", "Linearizable read latency");
    browserPage.await("a few samples", "document.querySelectorAll('.plot .line').length >= 6");
    browserPage.awaitText(".plot:nth-child(1) .legend", "revisions");
    // The charts start empty, so the screenshot needs some history.
    long end = System.nanoTime() + Duration.ofSeconds(SCREENSHOT_DIR == null ? 0 : 40).toNanos();
    for (int i = 0; i < 40 || System.nanoTime() < end; i++) {
      fixture.put("/rates/" + i % 8, "value " + i);
    }
    browserPage.press("d");
    assertEquals(
        new JsonPrimitive("dark"), browserPage.evaluate("document.documentElement.dataset.theme"));
    screenshot("rates");
    browserPage.press("d");
    browserPage.press("?");
    browserPage.awaitText("dialog h2", "Keyboard shortcuts");
    screenshot("keyboard");
    browserPage.press("Escape");
    browserPage.await("the help dialog to close", "!document.querySelector('dialog').open");
  }

  /**
   * Checks that markup, bidirectional overrides and invalid UTF-8 in keys and values are rendered
   * as inert text.
   */
  @Test
  void hostileKeysAndValuesAreEscaped() {
    String script = "<script>window.pwned = 1</script>";
    String image = "<img src=x onerror='window.pwned = 2'>";
    fixture.put("evil\"'`/" + script.replace("/", "|"), image + "\n" + script);
    fixture.put("evil\u202Egnp.exe", "{\"</pre>" + image.replace("'", "") + "\": \"\u202E\0\"}");
    fixture.putBytes(
        ByteString.copyFrom(new byte[] {'e', 'v', 'i', 'l', (byte) 0xff, (byte) 0xc0, '/', 0, 'z'}),
        ByteString.copyFrom(new byte[] {(byte) 0xff, (byte) 0xfe, 'm', 'z'}));
    // Both keys arrive before any other task runs, as they may from a fast typist.
    browserPage.evaluate(
        "['3', '/'].map(key => document.body.dispatchEvent(new KeyboardEvent('keydown', {key, bubbles: true}))).length");
    browserPage.type("evil");
    browserPage.press("Enter");
    browserPage.press("Escape");
    browserPage.awaitTexts(
        TREE_ROW + "[aria-level='1'] .bytes", "\"'`/", "\\u{202e}gnp.exe", "\\xff\\xc0/");
    selectKey("evil\"'`/" + script.replace("/", "|"));
    browserPage.awaitTexts(".headline h2", "evil\"'`/" + script.replace("/", "|"));
    browserPage.awaitTexts("pre.code", image + "\n" + script);
    browserPage.awaitTexts(".diff .added", "+\n" + image, "+\n" + script);
    screenshot("hostile");
    selectKey("evil\u202Egnp.exe");
    browserPage.awaitTexts(".headline h2", "evil\\u{202e}gnp.exe");
    browserPage.press("t");
    browserPage.awaitTexts(
        "pre.code", "{\"</pre>" + image.replace("'", "") + "\": \"\\u{202e}\\x00\"}");
    browserPage.press("4");
    browserPage.awaitText(".status", "Watching: 0 events.");
    watchPrefix("evil");
    fixture.put("evil\"'`/" + script.replace("/", "|"), image);
    browserPage.awaitTexts(".feed td.text", image);
    assertEquals(new JsonPrimitive("undefined"), browserPage.evaluate("typeof window.pwned"));
    assertEquals(
        0,
        browserPage
            .evaluate("document.querySelectorAll('main img, main script').length")
            .getAsInt());
  }

  @Test
  void kubernetesObjectsShowTheirFields() {
    browserPage.press("4");
    browserPage.awaitText(".status", "Watching: 0 events.");
    ByteString key = ByteString.copyFromUtf8("k8s/pod");
    for (String image : List.of("nginx:1.27", "nginx:1.28")) {
      ByteString metadata = field(1, field(1, "web"), field(11, field(1, "app"), field(2, "shop")));
      ByteString spec = field(2, field(2, field(1, "web"), field(2, image)), field(4, 30));
      fixture.putBytes(key, kubernetesValue("Pod", metadata.concat(spec)));
    }
    browserPage.awaitTexts(".feed td.text", "v1 Pod web", "v1 Pod web");
    selectKey("k8s/pod");
    browserPage.awaitTexts(
        ".json",
        """
        apiVersion: v1
        kind: Pod
        metadata:
        labels:
        app: shop
        name: web
        spec:
        containers:
        - image: nginx:1.28
        name: web
        terminationGracePeriodSeconds: 30\
        """);
    browserPage.awaitTexts(".diff .added", "+\nimage: nginx:1.28");
    browserPage.await("two marks", "document.querySelectorAll('.marks i').length === 2");
    screenshot("kubernetes");

    assertEquals(
        List.of("2: \"<b>\\u{202e}\"", "3: -1"),
        showObject("Odd", field(2, "<b>\u202E").concat(field(3, -1))).subList(2, 4));
    List<String> wide =
        showObject("Wide", ByteString.copyFrom(Collections.nCopies(5_000, field(2, 1))));
    assertEquals(List.of("- 1", "# 1003 more lines"), wide.subList(3999, wide.size()));
    fixture.putBytes(
        ByteString.copyFromUtf8("k8s/secret"), ByteString.copyFromUtf8("k8s:enc:aescbc:v1:key1:x"));
    selectKey("k8s/secret");
    browserPage.awaitText(
        ".json", "# the value is encrypted by the Kubernetes API server (aescbc)");

    browserPage.press("9");
    browserPage.press("/");
    browserPage.type("k8s/p");
    browserPage.press("Enter");
    browserPage.awaitTexts(".changes .pill", "update", "create");
    browserPage.click(".change-row");
    browserPage.awaitTexts(".changes .diff .removed", "-\nimage: nginx:1.27");
    browserPage.press("Escape");

    fixture.putBytes(ByteString.copyFromUtf8("k8s/bad"), ByteString.fromHex("6b3873000aff"));
    selectKey("k8s/bad");
    browserPage.awaitText("pre.code", "000000  6b 38 73 00 0a ff");
  }

  private List<String> showObject(String kind, ByteString object) {
    fixture.putBytes(ByteString.copyFromUtf8("k8s/" + kind), kubernetesValue(kind, object));
    selectKey("k8s/" + kind);
    browserPage.awaitText(".json", "kind: " + kind);
    return browserPage.texts(".json").get(0).lines().toList();
  }

  @Test
  void flagDisablesTheConsoleButNotTheGateway() {
    try (ProcessCluster other =
        ClustersExtension.embedded(ClusterSpec.of(1).flags("--enable-console=false")).start()) {
      browserPage.navigate(other.member(0).spec().clientUrl() + "/version");
      browserPage.awaitText("body", "etcdserver");
      assertEquals(
          "[404,404,404,200]",
          browserPage
              .evaluate(
                  "Promise.all([fetch('/console'), fetch('/console/app.js'),"
                      + " ...['/console/api/members', '/v3/maintenance/status'].map(path =>"
                      + " fetch(path, {method: 'POST', body: '{}'}))].map(async r => (await r).status))")
              .toString());
    }
  }

  /** Checks that the page fits a phone screen and follows {@code prefers-color-scheme}. */
  @Test
  void supportsNarrowScreenAndDarkTheme() {
    browserPage.setColorScheme("dark");
    assertEquals(
        new JsonPrimitive("rgb(13, 20, 19)"),
        browserPage.evaluate("getComputedStyle(document.documentElement).backgroundColor"));
    for (String view :
        List.of("members", "rates", "keys", "watchers", "leases", "alarms", "clients", "changes")) {
      browserPage.resize(400, 800, 1);
      var unused = browserPage.evaluate("location.hash = '#/" + view + "'");
      browserPage.awaitText("main h1", view.substring(0, 1).toUpperCase(Locale.ROOT));
      assertTrue(
          browserPage.evaluate("document.documentElement.scrollWidth").getAsInt() <= 400,
          view + " overflows horizontally");
    }
  }
}
