package io.tidemark.it.console;

import static io.tidemark.it.console.ConsoleFixture.base64;
import static io.tidemark.it.console.ConsoleFixture.field;
import static io.tidemark.it.console.ConsoleFixture.kubernetesValue;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.it.browser.Browser;
import io.tidemark.it.browser.BrowserPage;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Product;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the console shows what its address says, whatever the user did before. The tests
 * share a member, so each has keys of its own. They stay below revision 1,000, which has a comma.
 */
@Tag("console")
class ConsoleAddressIT {
  private static final String NAMES = ".tree .bytes";
  private static final String VALUE = ".value pre";
  private static final String REVISION_BOX = ".timeline .revision-input";

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();
  @TempDir static Path directory;

  private static String origin;
  private static MemberClient client;
  private static ConsoleFixture fixture;
  private static Browser browser;

  private BrowserPage page;

  @BeforeAll
  static void start() {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "Tidemark only");
    assumeTrue(Browser.isInstalled(), "Chromium is not installed");
    ProcessCluster cluster = CLUSTERS.startEmbedded(ClusterSpec.of(1));
    origin = cluster.member(0).spec().clientUrl().toString();
    client = cluster.client(0);
    fixture = new ConsoleFixture(client);
    browser = CLUSTERS.register(Browser.start(directory));
  }

  @BeforeEach
  void openPage() {
    page = browser.openPage(1360, 860);
  }

  @AfterEach
  void assertNoBrowserErrors() {
    try (BrowserPage closing = page) {
      assertEquals(List.of(), closing.consoleErrors());
    }
  }

  @Test
  void compactedRevisionIsNotReplacedByAnother() {
    long old = fixture.put("compacted", "old");
    long kept = fixture.put("compacted", "kept");
    visit("/keys?key=" + base64("compacted") + "&rev=" + old);
    page.awaitTexts(VALUE, "old");
    client.compact(kept).orThrow();
    awaitCompacted(old);

    page.click(".value .empty a");
    page.awaitTexts(VALUE, "kept");
    enter(REVISION_BOX, "" + old);
    awaitCompacted(old);
    page.reload();
    awaitCompacted(old);
    enter(REVISION_BOX, "999999");
    page.awaitTexts(".value strong", "Revision 999,999 does not exist yet");
  }

  private void awaitCompacted(long revision) {
    page.awaitTexts(".value strong", "Revision " + revision + " has been compacted");
    page.awaitTexts(".change", "Revision " + revision + " has been compacted.");
    assertEquals(List.of(), page.texts(VALUE + ", " + NAMES));
    assertEquals("" + revision, valueOf(REVISION_BOX));
  }

  @Test
  void reopenedFolderShowsItsKeys() {
    long first = fixture.put("reopen/dir/old", "");
    visit("/keys?prefix=" + base64("reopen/"));
    page.click(".tree .folder");
    page.awaitTexts(NAMES, "dir/", "old");
    page.click(".tree .folder");
    fixture.put("reopen/dir/new", "");
    client.delete("reopen/dir/old").orThrow();
    page.click(".tree .folder");
    page.awaitTexts(NAMES, "dir/", "new");
    page.click(".tree .folder");
    page.awaitTexts(".slider-row .end:last-child", "" + (first + 2));
    slideTo(first);
    page.click(".tree .folder");
    page.awaitTexts(NAMES, "dir/", "old");
  }

  @Test
  void versionBehindTheFirstPageShowsItsDiff() {
    List<Long> revisions = new ArrayList<>();
    for (int version = 1; version <= 70; version++) {
      revisions.add(fixture.put("versions", "v" + version));
    }
    visit("/keys?key=" + base64("versions") + "&rev=" + revisions.get(4));
    page.awaitTexts(".diff .row", "-\nv4", "+\nv5");
    page.awaitTexts(".versions [aria-current] b", "" + revisions.get(4));
    page.press(",");
    page.awaitTexts(".diff .row", "-\nv3", "+\nv4");
    page.evaluate("history.back()");
    page.awaitTexts(VALUE, "v5");
    page.evaluate("history.forward()");
    page.awaitTexts(VALUE, "v4");
  }

  @Test
  void writeToAnotherKeyMovesNothing() {
    fixture.putMany("still/", 1300);
    fixture.put("still/a", "selected text");
    visit("/keys?separator=" + base64("|") + "&prefix=" + base64("still/"));
    page.click(".tree [role=treeitem]");
    page.awaitTexts(VALUE, "selected text");
    for (int rows = 200; rows < 1300; rows += 200) {
      awaitCount(NAMES, rows);
      page.click(".load-more");
    }
    awaitCount(NAMES, 1301);
    page.evaluate(
        """
        window.row = document.querySelectorAll('.tree [role=treeitem]')[1200];
        row.scrollIntoView();
        getSelection().selectAllChildren(document.querySelector('.value pre'));
        """);
    String position =
        "new Promise(done => requestAnimationFrame(() => requestAnimationFrame(() =>"
            + " done([row.isConnected, Math.round(row.getBoundingClientRect().top)].join()))))";
    String before = page.evaluate(position).getAsString();
    fixture.put("still/z", "");
    awaitCount(NAMES, 1302);
    assertEquals(before, page.evaluate(position).getAsString());
    assertEquals("selected text", page.evaluate("getSelection().toString()").getAsString());
  }

  @Test
  void changesHaveOlderPagesEvenWithinOneRevision() {
    fixture.put("paged/first", "wanted");
    fixture.putMany("paged/many/", 600);
    client
        .delete(
            DeleteRangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("paged/many/"))
                .setRangeEnd(ByteString.copyFromUtf8("paged/many0"))
                .build())
        .orThrow();
    visit("/changes?prefix=" + base64("paged/"));
    List<String> rows = new ArrayList<>();
    for (String status : List.of("500 of 1,201 changes.", "500 of 701 older changes.")) {
      page.awaitText(".status", status);
      rows.addAll(page.texts(".change-row"));
      fixture.put("paged/later", "");
      page.click(".pages .older");
    }
    page.awaitText(".status", "201 older changes.");
    rows.addAll(page.texts(".change-row"));
    assertEquals(1201, new HashSet<>(rows).size());
    assertEquals(List.of("Newest changes"), page.texts(".pages a"));
    page.click(".change-row:last-child");
    page.reload();
    page.awaitTexts(".diff .added", "+\nwanted");
  }

  @Test
  void linksReloadsAndReturnsShowTheCurrentState() {
    long before = fixture.put("linked/other", "");
    long lease =
        client.lease().leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build()).getID();
    ByteString key = ByteString.copyFromUtf8("linked/").concat(ByteString.fromHex("00fbffbe"));
    ByteString value = ByteString.copyFromUtf8("leased");
    client
        .put(PutRequest.newBuilder().setKey(key).setValue(value).setLease(lease).build())
        .orThrow();
    visit("/changes?prefix=" + base64("linked/"));
    awaitCount(".change-row", 2);
    page.press("3");
    slideTo(before);
    page.press("6");
    page.click(".leases .chip");
    page.awaitTexts(VALUE, "leased");
    fixture.put("linked/new", "");
    page.press("9");
    awaitCount(".change-row", 3);
    page.evaluate("history.back()");
    page.awaitTexts(VALUE, "leased");
    page.press("x");
    page.reload();
    page.awaitTexts(".headline h2", "linked/\\x00\\xfb\\xff\\xbe");
    page.awaitText(VALUE, "6c 65 61");
    page.awaitTexts(".tree [aria-selected=true]", "\\x00\\xfb\\xff\\xbe");
  }

  @Test
  void filtersSurviveReloadAndBack() {
    for (String view : List.of("keys", "watch", "watchers", "changes")) {
      visit("/" + view);
      enter(".prefix", "a\\xff&=+ #");
      enter(".prefix", "b");
      page.evaluate("history.back()");
      page.await(view, "document.querySelector('.prefix').value === 'a\\\\xff&=+ #'");
      page.reload();
      assertEquals("a\\xff&=+ #", valueOf(".prefix"), view);
    }
    visit("/keys?key=%25");
    page.awaitTexts("main strong", "This address is not valid");
  }

  @Test
  void lateResponseIsNotShown() {
    fixture.put("late/a", "slow");
    fixture.put("late/b", "quick");
    visit("/keys?prefix=" + base64("late/"));
    page.awaitTexts(NAMES, "a", "b");
    // Holds back the next value, even if its request is aborted.
    page.evaluate(
        """
        const send = fetch;
        window.fetch = async (path, options) => {
          if (path !== '/v3/kv/range') return send(path, options);
          window.fetch = send;
          const body = await (await send(path, options)).json();
          return new Promise(done => { window.release = () => done({ok: true, json: () => body}); });
        };
        """);
    page.click(".tree [role=treeitem]:first-child");
    page.await("the response", "window.release");
    page.click(".tree [role=treeitem]:last-child");
    page.awaitTexts(VALUE, "quick");
    page.evaluate("release(); new Promise(requestAnimationFrame)");
    assertEquals(List.of("late/b", "quick"), page.texts(".headline h2, " + VALUE));
  }

  @Test
  void keysThatDifferInSpacesAreToldApart() {
    List.of(" a b", "a  b", "a b", "a b ", "a\u00a0b").forEach(n -> fixture.put("spaces/" + n, ""));
    visit("/keys?prefix=" + base64("spaces/"));
    page.awaitTexts(NAMES, "\\x20a b", "a\\x20\\x20b", "a b", "a b\\x20", "a\\u{a0}b");
  }

  @Test
  void enterAppliesThePrefixOfTheWatch() {
    visit("/watch");
    page.awaitTexts(".status", "Watching: 0 events.");
    enter(".prefix", "entered/");
    page.awaitTexts(".status", "Watching: 0 events.");
    fixture.put("not entered", "");
    fixture.put("entered/a", "x" + "é".repeat(100));
    page.awaitTexts(".feed td.text", "x" + "é".repeat(79) + "…");
  }

  @Test
  void copyWorksOverPlainHttpFromAnotherHost() {
    fixture.putBytes(ByteString.copyFromUtf8("copied"), ByteString.fromHex("fffe00"));
    page.navigate(
        origin.replace("127.0.0.1", Browser.OTHER_HOST)
            + "/console/#/keys?key="
            + base64("copied"));
    page.awaitTexts(".copy", "Copy as Base64");
    assertFalse(page.evaluate("isSecureContext").getAsBoolean());
    page.evaluate("document.querySelector('.copy').focus()");
    page.press("Enter");
    page.awaitTexts(".copy-note", "Copied as Base64.");
    page.press("/");
    page.paste();
    assertEquals("//4A", valueOf(".prefix"));
  }

  @Test
  void dataOfSecretsIsHiddenUntilAskedFor() {
    visit("/watch?prefix=" + base64("secrets/"));
    page.awaitTexts(".status", "Watching: 0 events.");
    ByteString data = field(2, field(1, "password"), field(2, "hunter2"));
    fixture.putBytes(
        ByteString.copyFromUtf8("secrets/proto"),
        kubernetesValue("Secret", field(1, field(1, "db")).concat(data)));
    fixture.put(
        "secrets/json", "{\"data\":{\"a\":\"hunter2\"},\"apiVersion\":\"v1\",\"kind\":\"Secret\"}");
    fixture.put("secrets/cut", "{\"kind\":\"Secret\",\"apiVersion\":\"v1\",\"data\":\"hunter2");
    client.delete("secrets/cut").orThrow();
    awaitCount(".feed td.text a", 4);
    assertSecretIsHidden();

    for (String key : List.of("secrets/json", "secrets/proto")) {
      page.evaluate("location.hash = '#/keys?format=text&key=" + base64(key) + "'");
      page.awaitTexts(".headline h2", key);
      page.awaitTexts(".secret button", "Show", "Show");
      assertEquals(List.of("Text", "JSON", "Hex", "Copy"), disabledButtons());
      assertSecretIsHidden();
      page.click(".value .secret button");
      page.awaitText(VALUE, "hunter2");
    }
    page.reload();
    page.awaitTexts(".secret button", "Show", "Show");
    assertSecretIsHidden();

    visit("/changes?prefix=" + base64("secrets/"));
    page.click(".change-row");
    page.awaitTexts(".secret button", "Show");
    assertSecretIsHidden();
    page.click(".secret button");
    page.awaitText(".diff", "hunter2");
  }

  private List<String> disabledButtons() {
    return page.texts(".value button:disabled").stream()
        .map(label -> label.replace(" as Base64", ""))
        .toList();
  }

  private void assertSecretIsHidden() {
    String markup = page.evaluate("document.body.innerHTML").getAsString();
    assertFalse(markup.contains("hunter2") || markup.contains("aHVudGVy"), markup);
  }

  @Test
  void textIsLegibleAndFiltersFitAPhone() {
    page.resize(360, 740, 1);
    visit("/changes");
    awaitCount(".toolbar input", 3);
    String narrowest =
        "Math.min(...[...document.querySelectorAll('.toolbar input')].map(e => e.offsetWidth))";
    assertTrue(page.evaluate(narrowest).getAsInt() >= 150);
    // The contrast ratio of WCAG 2, whose level AA asks for 4.5.
    String lowestContrast =
        """
        (() => {
          const luminance = name => getComputedStyle(document.body).getPropertyValue('--' + name)
            .match(/\\w\\w/g).map(hex => parseInt(hex, 16) / 255)
            .map(c => c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4)
            .reduce((sum, c, i) => sum + c * [0.2126, 0.7152, 0.0722][i], 0.05);
          const inks = ['ink-2', 'ink-3', 'accent', 'good', 'warn', 'bad'].map(luminance);
          const grounds = ['background', 'panel', 'inset', 'accent-soft', 'past'].map(luminance);
          return Math.min(...inks.flatMap(a => grounds.map(b => Math.max(a / b, b / a))));
        })()
        """;
    for (String scheme : List.of("dark", "light")) {
      page.setColorScheme(scheme);
      double contrast = page.evaluate(lowestContrast).getAsDouble();
      assertTrue(contrast >= 4.5, scheme + ": " + contrast);
    }
  }

  private void visit(String route) {
    page.navigate("about:blank");
    page.navigate(origin + "/console/#" + route);
    awaitCount("#view > div", 1);
  }

  private void enter(String selector, String text) {
    page.evaluate("document.querySelector('" + selector + "').select()");
    page.type(text);
    page.press("Enter");
    page.press("Escape");
  }

  private void slideTo(long revision) {
    page.evaluate(
        "Object.assign(document.querySelector('.slider input'), {value: "
            + revision
            + "}).dispatchEvent(new Event('input'))");
    page.awaitText(".timeline .status", "Showing revision " + revision + " ");
  }

  private String valueOf(String selector) {
    page.await(selector, "document.querySelector('" + selector + "')");
    return page.evaluate("document.querySelector('" + selector + "').value").getAsString();
  }

  private void awaitCount(String selector, int count) {
    page.await(
        count + " of " + selector,
        "document.querySelectorAll('" + selector + "').length === " + count);
  }
}
