package io.tidemark.it.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.ConnectivityState;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Product;
import io.tidemark.tools.process.TimeoutScale;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Checks that a restarted member serves no client request until it has caught up with a leader.
 * After SIGKILL its store can be older than the state that it has already served: here the store
 * lacks a write and the enabling of authentication.
 */
@Tag("security")
class StartWithoutLeaderIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(1);
  private static final String NOT_READY =
      "etcdserver: member is not ready: it has not caught up with a leader since it started";

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @Test
  void nothingIsServedUntilTheMemberHasCaughtUp() throws Exception {
    ProcessCluster cluster =
        clustersExtension.start(ClusterSpec.of(2, Product.TIDEMARK).flags("--bcrypt-cost=4"));
    cluster.client(0).put("secret", "old").orThrow();
    cluster.member(0).terminate(); // flushes the store
    cluster.member(0).awaitExit(TIMEOUT);
    cluster.restart(0);
    long served = cluster.client(0).put("secret", "new").orThrow().getHeader().getRevision();
    AuthFixtures.addUser(cluster.client(0), "root", "root");
    AuthFixtures.enableAuth(cluster.client(0));
    MemberClient loggedIn = cluster.client(0).login("root", "root");
    loggedIn.get("secret").orThrow();
    cluster.kill(0);
    cluster.kill(1);

    cluster.member(0).start();
    String url = cluster.member(0).spec().clientUrl().toString();
    Await.until("/livez", TIMEOUT, () -> isLive(url));
    assertEquals(200, get(url + "/health?serializable=true").statusCode());
    assertEquals(503, get(url + "/health").statusCode());
    String metrics = get(url + "/metrics").body();
    assertTrue(metrics.contains("\netcd_server_has_leader 0"), metrics);
    assertFalse(metrics.contains("etcd_debugging_mvcc_current_revision"), metrics);
    assertEquals(NOT_READY + "\n", get(url + "/tidemark/status").body());

    // The console learns which members are missing, and nothing else.
    String members = post(url + "/console/api/members", "{\"watchers\":{}}").get().body();
    assertEquals(
        Set.of(
            "header",
            "cluster_id",
            "member_id",
            "raft_term",
            "members",
            "member",
            "ID",
            "status",
            "outline"),
        Pattern.compile("\"(\\w+)\":")
            .matcher(members)
            .results()
            .map(field -> field.group(1))
            .collect(Collectors.toSet()),
        members);
    String vars = get(url + "/debug/vars").body();
    assertTrue(vars.contains("\"cmdline\":[\"tidemark\"]"), vars);

    MemberClient anonymous =
        clustersExtension.register(MemberClient.connect(cluster.member(0).spec().clientPort()));
    CompletableFuture<HttpResponse<String>> gateway =
        post(url + "/v3/kv/range", "{\"key\":\"c2VjcmV0\",\"serializable\":true}");
    WatchProbe watch = clustersExtension.register(anonymous.watch().create("\0", "\0", 0));
    assertTimesOut(anonymous.withTimeout(SHORT_TIMEOUT).getSerializable("secret"));
    assertTimesOut(anonymous.withTimeout(SHORT_TIMEOUT).status());
    // A load balancer sends no request over a connection in this state.
    assertEquals(ConnectivityState.CONNECTING, anonymous.channel().getState(false));
    assertEquals(List.of(), watch.responses());
    assertFalse(gateway.isDone());

    cluster.member(1).start();
    cluster.member(0).awaitReadyLine(TIMEOUT);
    WatchResponse rejected = watch.awaitCreated(0);
    assertTrue(rejected.getCanceled());
    assertEquals(
        "rpc error: code = InvalidArgument desc = etcdserver: user name is empty",
        rejected.getCancelReason());
    assertEquals(
        "INVALID_ARGUMENT etcdserver: user name is empty",
        anonymous.getSerializable("secret").describe());
    String gatewayBody = gateway.get().body();
    assertTrue(
        gatewayBody.contains("user name is empty") || gatewayBody.contains(NOT_READY), gatewayBody);
    members = post(url + "/console/api/members", "{\"outline\":true}").get().body();
    assertTrue(members.contains("\"ID\"") && !members.contains("\"name\""), members);
    MemberClient root = anonymous.login("root", "root");
    assertEquals(served, root.status().orThrow().getHeader().getRevision());
    assertEquals(
        "new", root.getSerializable("secret").orThrow().getKvs(0).getValue().toStringUtf8());
    // The member has applied the earlier login again, but that does not revive its token.
    loggedIn.resetConnectBackoff();
    Await.until(
        "a connection",
        TIMEOUT,
        () -> loggedIn.channel().getState(true) == ConnectivityState.READY);
    assertEquals(
        "UNAUTHENTICATED etcdserver: invalid auth token", loggedIn.get("secret").describe());
  }

  private static void assertTimesOut(CallResult<?> callResult) {
    assertFalse(callResult.isSuccess(), callResult::describe);
    assertEquals(
        Status.Code.DEADLINE_EXCEEDED, ((CallResult.Failure<?>) callResult).status().getCode());
  }

  private boolean isLive(String url) {
    try {
      return get(url + "/livez").statusCode() == 200;
    } catch (IOException notListening) {
      return false;
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private HttpResponse<String> get(String url) throws IOException, InterruptedException {
    return http.send(request(url).build(), HttpResponse.BodyHandlers.ofString());
  }

  private CompletableFuture<HttpResponse<String>> post(String url, String body) {
    return http.sendAsync(
        request(url).POST(HttpRequest.BodyPublishers.ofString(body)).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private static HttpRequest.Builder request(String url) {
    return HttpRequest.newBuilder(URI.create(url)).timeout(TimeoutScale.scale(TIMEOUT));
  }
}
