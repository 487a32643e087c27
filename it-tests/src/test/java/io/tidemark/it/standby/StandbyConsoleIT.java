package io.tidemark.it.standby;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.tidemarkpb.ListQuotasRequest;
import io.tidemark.api.tidemarkpb.PromoteStandbyRequest;
import io.tidemark.api.tidemarkpb.SetQuotaRequest;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.it.browser.Browser;
import io.tidemark.it.browser.BrowserPage;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Product;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests what the consoles of a standby and of its source show, up to and after a promotion. */
@Tag("console")
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class StandbyConsoleIT {
  private static final String KEY_IN_BASE64 = "L2Eva2V5";

  @RegisterExtension final ClustersExtension clusters = ClustersExtension.perTest();
  private final CompletableFuture<Void> mayLoad = new CompletableFuture<>();
  private BrowserPage page;
  private ProcessCluster source;
  private ProcessCluster standby;
  private long compacted;

  @AfterEach
  void disableFailpoints() {
    mayLoad.complete(null);
    Failpoint.BEFORE_LOAD_PART.disable();
    Failpoint.AFTER_FENCE_SOURCE.disable();
  }

  @Test
  void theConsolesShowEachStateOfATakeover(@TempDir Path directory) {
    assumeTrue(Browser.isInstalled(), "Chromium is not installed");
    page = clusters.register(clusters.register(Browser.start(directory)).openPage(1360, 860));
    source = clusters.startEmbedded(ClusterSpec.of(1, Product.TIDEMARK));
    standby = clusters.startWithFailpoints(Standbys.of(source, 1));

    checkLoading();
    checkFollowing();
    checkLostSource();
    checkUnfinishedPromotion();
    checkFencedSource();
    checkPromoted();
    assertEquals(List.of(), page.consoleErrors());
  }

  private void checkLoading() {
    standby.kill(0);
    MemberClient client = source.client(0);
    Standbys.fill(client, "large/");
    compacted = client.put("/a/key", "old").orThrow().getHeader().getRevision();
    client.compact(compacted).orThrow();
    // Reads fail from the first part of a snapshot to the last.
    Failpoint.BEFORE_LOAD_PART.enableOnce(() -> Failpoint.BEFORE_LOAD_PART.enable(mayLoad::join));
    standby.member(0).start();
    standby.member(0).awaitReadyLine(Standbys.TIMEOUT);
    open(standby, "keys");
    page.awaitText("#stale", "this standby is loading a snapshot of its source");
    awaitHeader("warn", "Standby, no writes: loading");
    page.awaitText(".tree .empty", "This standby is loading a snapshot of its source.");
    open(standby, "leases");
    page.awaitText("#view .empty", "This standby is loading a snapshot of its source.");
    open(standby, "keys");
    mayLoad.complete(null);
    standby.awaitServing(0);
  }

  private void checkFollowing() {
    awaitHeader("info", "Standby, no writes: following");
    page.awaitTexts(
        ".notices p",
        "This cluster is a standby of http://%s, and takes no writes. It is 0 revisions and 0.0 s behind."
            .formatted(source.endpoint(0)));
    setQuota();
    page.click(".by-size");
    page.awaitText(".quotas", "1 of 5");
    open(standby, "members");
    page.awaitTexts("[data-standby]", "Standby: following, 0 revisions and 0.0 s behind");
    source.client(0).put("/a/key", "new").orThrow();
    Standbys.awaitRevision(standby.client(0));
    open(standby, "changes");
    page.click(".change-row");
    page.awaitText(".details", "It cannot be undone here, because a standby takes no writes.");
  }

  private void setQuota() {
    MemberClient client = standby.client(0);
    ByteString prefix = ByteString.copyFromUtf8("/a/");
    var unused =
        Standbys.console(client)
            .setQuota(SetQuotaRequest.newBuilder().setPrefix(prefix).setMaxKeys(5).build());
    Await.until(
        "the count",
        Standbys.TIMEOUT,
        () ->
            !Standbys.console(client)
                .listQuotas(ListQuotasRequest.getDefaultInstance())
                .getQuotas(0)
                .getCounting());
  }

  private void checkLostSource() {
    source.kill(0);
    awaitHeader("bad", "Standby, no writes: source unreachable");
    page.awaitText("#standby", "The source does not respond, and the copy is out of date");
    source.restart(0);
    Standbys.awaitRevision(standby.client(0));
  }

  private void checkUnfinishedPromotion() {
    Failpoint.AFTER_FENCE_SOURCE.enableOnce(() -> {
      throw new IllegalStateException("injected");
    });
    assertThrows(StatusRuntimeException.class, this::promote);
    awaitHeader("bad", "Standby, no writes: promotion unfinished");
    page.awaitText("#standby", "tidemarkctl standby promote --abort");
  }

  private void checkFencedSource() {
    open(source, "alarms");
    awaitHeader("bad", "Fenced by its standby: serves no clients");
    page.awaitTexts(".alarm h2", "Fence");
    page.awaitText(".alarm", "tidemarkctl standby promote --abort");
    page.await("no advice for corruption", "!/disarm|differs/.test(document.body.innerText)");
    open(source, "keys?rev=" + compacted + "&key=" + KEY_IN_BASE64);
    page.awaitTexts(".value pre", "old");
    open(source, "leases");
    page.awaitText("#view .empty", "A standby has fenced this cluster.");
    open(source, "watch");
    page.awaitText("#view .status", "a standby has fenced this cluster");
  }

  private void checkPromoted() {
    promote();
    open(standby, "members");
    awaitHeader("good", "Accepts writes");
    page.awaitText("#standby", "up to revision " + (compacted + 1) + ". The source is fenced.");

    // The leader raises the fence again within a second, which may be before the put.
    MemberClient client = source.client(0);
    Await.until(
        "a write behind the fence",
        Standbys.TIMEOUT,
        () -> {
          liftFence(client);
          return client.put("stray", "").isSuccess();
        });
    awaitHeader("bad", "Accepts writes, but its source is unsafe");
    page.awaitText("#standby .cause", "the source has taken writes that this cluster lacks");
  }

  private static void liftFence(MemberClient client) {
    var maintenance = MaintenanceGrpc.newBlockingStub(client.channel());
    for (AlarmMember alarm : maintenance.alarm(AlarmRequest.getDefaultInstance()).getAlarmsList()) {
      var unused =
          maintenance.alarm(
              AlarmRequest.newBuilder()
                  .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                  .setMemberID(alarm.getMemberID())
                  .setAlarm(alarm.getAlarm())
                  .build());
    }
  }

  private void promote() {
    var unused =
        Standbys.console(standby.client(0))
            .promoteStandby(PromoteStandbyRequest.getDefaultInstance());
  }

  private void open(ProcessCluster cluster, String view) {
    page.navigate(cluster.member(0).spec().clientUrl() + "/console/#/" + view);
  }

  private void awaitHeader(String level, String headline) {
    page.awaitTexts("#summary ." + level + " + b", headline);
  }
}
