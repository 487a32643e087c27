package io.tidemark.it.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.tidemark.api.authpb.Permission;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthRoleAddRequest;
import io.tidemark.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.it.browser.Browser;
import io.tidemark.it.browser.BrowserPage;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that, with authentication and TLS enabled, the console shows only what the user's roles
 * permit.
 */
@Tag("console")
class ConsoleLoginIT {
  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();
  @TempDir Path directory;

  @Test
  void usersSeeOnlyWhatTheirRolesAllow() {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "Tidemark only");
    assumeTrue(Browser.isInstalled(), "Chromium is not installed");
    ProcessCluster cluster = clustersExtension.startEmbedded(ClusterSpec.of(1));
    String httpsUrl = listenOverTls(cluster);
    MemberClient client = cluster.client(0);
    var open = client.put("/open/a", "yes").orThrow();
    var secret = client.put("/secret/b", "no").orThrow();
    createUsersAndEnableAuth(client.auth());
    BrowserPage browserPage =
        clustersExtension.register(Browser.start(directory)).openPage(1200, 800);
    browserPage.navigate(httpsUrl + "/console/#/members");
    assertEquals(
        "h2",
        browserPage
            .evaluate("performance.getEntriesByType('navigation')[0].nextHopProtocol")
            .getAsString());

    browserPage.awaitText("h1", "Log in");
    login(browserPage, "reader", "wrong");
    browserPage.awaitTexts(
        ".error", "etcdserver: authentication failed, invalid user ID or password");
    login(browserPage, "reader", "reader");
    browserPage.awaitTexts(".card h2", "m0");
    browserPage.press("3");
    browserPage.awaitTexts(".tree .folder .count", "1");
    browserPage.click(".tree .folder");
    browserPage.awaitTexts(".tree .bytes", "/", "open/");
    browserPage.press("/");
    browserPage.type("/secret/");
    browserPage.press("Enter");
    browserPage.awaitTexts(".toast", "etcdserver: permission denied");
    browserPage.press("Escape");
    browserPage.press("4");
    browserPage.awaitText(".status", "Watching");
    assertEquals(
        "/open/", browserPage.evaluate("document.querySelector('.prefix').value").getAsString());
    checkDenials(browserPage);
    browserPage.press("8");
    browserPage.awaitText("main .empty", "No clients to show");
    browserPage.awaitText("main .empty", "this list requires the root role");
    browserPage.press("5");
    browserPage.awaitText("main .empty", "Listing watchers requires the root role");
    browserPage.awaitTexts(".card h2", "m0");
    browserPage.press("7");
    browserPage.awaitText("main .empty", "No alarms");

    browserPage.click("#tools button"); // the first button is "Log out"
    browserPage.awaitText("h1", "Log in");
    browserPage.awaitTexts("#summary", "Not logged in");
    login(browserPage, "root", "root");
    browserPage.awaitText("main .empty", "No alarms"); // the view survives the logout
    browserPage.press("3");
    browserPage.awaitTexts(".tree .folder .bytes", "/");
    browserPage.press("8");
    browserPage.awaitText(".clients td.key", "user:reader");
    browserPage.press("4");
    browserPage.awaitText(".status", "Watching");
    browserPage.press("5");
    browserPage.evaluate(ConsoleFixture.WATCH_AS_OTHER_TAB);
    browserPage.awaitTexts(".watchers td:nth-child(3)", "root");
    browserPage.awaitText(".watchers td:nth-child(2)", " (console)");
    assertEquals(List.of(), browserPage.consoleErrors());
    browserPage.close();
  }

  private static void checkDenials(BrowserPage browserPage) {
    String denied = ConsoleFixture.base64("/secret/b");
    browserPage.evaluate("location.hash = '#/keys?key=" + denied + "'");
    browserPage.awaitTexts(
        ".value .empty", "Permission denied\nYour roles do not allow you to read this key.");
    browserPage.evaluate("location.hash = '#/watch?prefix=" + denied + "'");
    browserPage.awaitTexts(
        "main .empty",
        "Permission denied\nYour roles do not allow you to read all keys with this prefix.");
    browserPage.evaluate("location.hash = '#/keys?key=" + ConsoleFixture.base64("/open/a") + "'");
    browserPage.awaitText(".versions .origin", ", user hidden");
    browserPage.press("9");
    browserPage.awaitTexts(".change-row td:nth-child(3)", "hidden");
    browserPage.evaluate("location.hash = '#/changes?user=root'");
    browserPage.awaitText("main .empty", "You can filter by user only among keys that you may");
  }

  /** Restarts the member with an additional {@code --auto-tls} listener and returns its URL. */
  private static String listenOverTls(ProcessCluster cluster) {
    String httpsUrl = "https://127.0.0.1:" + PortAllocator.allocate();
    MemberSpec spec = cluster.member(0).spec();
    List<String> flags = new ArrayList<>(spec.flags());
    flags.add("--listen-client-urls=" + spec.clientUrl() + "," + httpsUrl);
    flags.add("--auto-tls");
    cluster.kill(0);
    cluster.member(0).setSpec(spec.withInitialCluster(spec.initialCluster(), flags));
    cluster.restart(0);
    return httpsUrl;
  }

  private static void createUsersAndEnableAuth(AuthGrpc.AuthBlockingStub auth) {
    for (String user : List.of("root", "reader")) {
      var added =
          auth.userAdd(AuthUserAddRequest.newBuilder().setName(user).setPassword(user).build());
      String role = user.equals("root") ? "root" : "openers";
      if (!role.equals("root")) {
        var made = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(role).build());
        var allowed =
            auth.roleGrantPermission(
                AuthRoleGrantPermissionRequest.newBuilder()
                    .setName(role)
                    .setPerm(
                        Permission.newBuilder()
                            .setPermType(Permission.Type.READ)
                            .setKey(ByteString.copyFromUtf8("/open/"))
                            .setRangeEnd(ByteString.copyFromUtf8("/open0")))
                    .build());
      }
      var granted =
          auth.userGrantRole(
              AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(role).build());
    }
    var enabled = auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  private static void login(BrowserPage browserPage, String user, String password) {
    browserPage.await("the login form", "document.querySelector('.login')");
    var filled =
        browserPage.evaluate(
            "(() => { const f = document.querySelector('.login'); f.user.value = '"
                + user
                + "'; f.password.value = '"
                + password
                + "'; f.requestSubmit(); })()");
  }
}
