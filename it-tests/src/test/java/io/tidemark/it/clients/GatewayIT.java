package io.tidemark.it.clients;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.Product;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Differential test of the JSON gateway: sends the same requests in the same order to a real etcd
 * and to Tidemark. IDs, terms, addresses and tokens are masked. Everything else, including
 * revisions, must be equal, except for the differences in {@code docs/reference/compatibility.md}.
 */
@Tag("clients")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@RequiresEtcd37
class GatewayIT {
  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();

  private static ProcessCluster etcd;
  private static ProcessCluster tidemark;

  /** The auth token of each cluster, sent with every request after {@link #login}. */
  private static Map<ProcessCluster, String> tokens = Map.of();

  private record JsonResponse(int status, JsonElement body) {}

  /** All gateway paths of etcd 3.7. */
  private static final Set<String> PATHS =
      Set.of(
          """
          kv/range kv/put kv/deleterange kv/txn kv/compaction watch
          lease/grant lease/revoke lease/keepalive lease/timetolive lease/leases
          kv/lease/revoke kv/lease/timetolive kv/lease/leases
          cluster/member/add cluster/member/remove cluster/member/update cluster/member/list
          cluster/member/promote
          maintenance/alarm maintenance/status maintenance/defragment maintenance/hash
          maintenance/hashkv maintenance/snapshot maintenance/transfer-leadership
          maintenance/downgrade
          auth/enable auth/disable auth/status auth/authenticate
          auth/user/add auth/user/get auth/user/list auth/user/delete auth/user/changepw
          auth/user/grant auth/user/revoke
          auth/role/add auth/role/get auth/role/list auth/role/delete auth/role/grant
          auth/role/revoke
          lock/lock lock/unlock
          election/campaign election/proclaim election/leader election/observe election/resign
          """
              .split("\\s+"));

  /** The paths requested so far, without the {@code /v3/} prefix. */
  private static final Set<String> REQUESTED_PATHS = new TreeSet<>();

  @BeforeAll
  static void start() {
    etcd = CLUSTERS.start(ClusterSpec.of(1, Product.ETCD));
    tidemark = CLUSTERS.startEmbedded(ClusterSpec.of(1, Product.TIDEMARK));
  }

  private static HttpRequest request(ProcessCluster cluster, String path, String body) {
    if (cluster == tidemark && path.startsWith("/v3/")) {
      REQUESTED_PATHS.add(path.substring("/v3/".length()));
    }
    HttpRequest.Builder request = GatewayRequests.post(cluster, path, body);
    String token = tokens.get(cluster);
    if (token != null) {
      request.header("Authorization", token);
    }
    return request.build();
  }

  private static String send(ProcessCluster cluster, String path, String body) throws Exception {
    return GatewayRequests.HTTP.send(request(cluster, path, body), BodyHandlers.ofString()).body();
  }

  private static JsonResponse fetchJson(ProcessCluster cluster, String path, String body)
      throws Exception {
    var response = GatewayRequests.HTTP.send(request(cluster, path, body), BodyHandlers.ofString());
    assertEquals("application/json", response.headers().firstValue("content-type").orElse(""));
    return new JsonResponse(
        response.statusCode(), GatewayRequests.parseNormalized(response.body()));
  }

  private static void assertSameResponse(int status, String path, String body) throws Exception {
    JsonResponse expected = fetchJson(etcd, path, body);
    JsonResponse actual = fetchJson(tidemark, path, body);
    if (actual.status() != 200) {
      // Tidemark repeats the message in an "error" field, which clients of etcd 3.5 and older
      // expect.
      JsonObject error = actual.body().getAsJsonObject();
      assertEquals(error.get("message"), error.remove("error"), path + " " + body);
    }
    assertEquals(expected, actual, path + " " + body);
    assertEquals(status, expected.status(), () -> path + " " + expected);
  }

  private static void assertSameError(int status, String message, String path, String body)
      throws Exception {
    assertSameResponse(status, path, body);
    assertTrue(send(tidemark, path, body).contains('"' + message + '"'), path);
  }

  private static List<JsonElement> fetchStream(
      ProcessCluster cluster, String path, String body, int count) throws Exception {
    var response = GatewayRequests.HTTP.send(request(cluster, path, body), BodyHandlers.ofLines());
    assertEquals(200, response.statusCode());
    try (Stream<String> lines = response.body()) {
      return lines.limit(count).map(GatewayRequests::parseNormalized).toList();
    }
  }

  private static void assertSameStream(String path, String body, int count) throws Exception {
    List<JsonElement> expected = fetchStream(etcd, path, body, count);
    assertEquals(count, expected.size());
    assertEquals(expected, fetchStream(tidemark, path, body, count), path + " " + body);
  }

  @Test
  @Order(1)
  void keys() throws Exception {
    assertSameResponse(200, "/v3/kv/put", "{'key':'<a>','value':'<1>'}");
    assertSameResponse(200, "/v3beta/kv/put", "{'key':'<a>','value':'<2>','prev_kv':true}");
    assertSameResponse(200, "/v3/kv/put", "{'key':'<b>','value':'<3>'}");
    assertSameResponse(200, "/v3/kv/range", "{'key':'<a>'}");
    assertSameResponse(200, "/v3/kv/range", "{'key':'<a>','revision':2}");
    assertSameResponse(
        200, "/v3/kv/range", "{'key':'AA==','range_end':'AA==','sort_order':'DESCEND'}");
    assertSameResponse(
        200, "/v3/kv/range", "{'key':'AA==','rangeEnd':'AA==','sortOrder':2,'limit':'1'}");
    assertSameResponse(200, "/v3/kv/range", "{'key':'<nothing>','count_only':true}");
    assertSameResponse(
        200,
        "/v3/kv/txn",
        "{'compare':[{'target':'VERSION','key':'<a>','result':'EQUAL','version':'2'}],"
            + "'success':[{'request_range':{'key':'<a>'}},"
            + "{'request_put':{'key':'<c>','value':'<4>'}},"
            + "{'request_delete_range':{'key':'<b>','prev_kv':true}}]}");
    assertSameResponse(
        200,
        "/v3/kv/txn",
        "{'compare':[{'target':'VALUE','key':'<a>','value':'<x>'}],"
            + "'failure':[{'request_txn':{'success':[{'request_range':{'key':'<c>'}}]}}]}");
    assertSameResponse(200, "/v3/kv/deleterange", "{'key':'<a>','range_end':'<b>','prev_kv':true}");
    assertSameResponse(200, "/v3/kv/deleterange", "{'key':'<a>'}");
    assertSameResponse(200, "/v3/kv/compaction", "{'revision':'3'}");
  }

  @Test
  @Order(2)
  void rejectsInvalidRequests() throws Exception {
    assertSameError(400, "etcdserver: key is not provided", "/v3/kv/range", "");
    assertSameError(400, "etcdserver: key is not provided", "/v3/kv/put", "{'value':'<a>'}");
    assertSameError(
        404, "etcdserver: requested lease not found", "/v3/kv/put", "{'key':'<a>','lease':9}");
    assertSameError(
        400,
        "etcdserver: mvcc: required revision has been compacted",
        "/v3/kv/range",
        "{'key':'<a>','revision':1}");
    assertSameError(
        400,
        "etcdserver: mvcc: required revision is a future revision",
        "/v3/kv/compaction",
        "{'revision':1000}");
    assertSameError(
        400,
        "etcdserver: duplicate key given in txn request",
        "/v3/kv/txn",
        "{'success':[{'request_put':{'key':'<a>'}},{'request_put':{'key':'<a>'}}]}");
    assertSameError(400, "unexpected EOF", "/v3/kv/range", "{");
    assertSameError(404, "Not Found", "/v3/nothing", "{}");
    assertSameResponse(200, "/v3/kv/range", "{'key':'<c>','sort_order':'NOPE','nope':1}");
  }

  @Test
  @Order(3)
  void leases() throws Exception {
    assertSameResponse(200, "/v3/lease/grant", "{'TTL':60,'ID':'77'}");
    assertSameError(
        400, "etcdserver: lease already exists", "/v3/lease/grant", "{'TTL':60,'ID':77}");
    assertSameResponse(200, "/v3/kv/put", "{'key':'<leased>','lease':'77'}");
    for (String prefix : List.of("/v3/", "/v3/kv/")) {
      assertSameResponse(200, prefix + "lease/timetolive", "{'ID':'77','keys':true}");
      assertSameResponse(200, prefix + "lease/timetolive", "{'ID':'78'}");
      assertSameResponse(200, prefix + "lease/leases", "{}");
    }
    assertSameStream("/v3/lease/keepalive", "{'ID':'77'}{'ID':'78'}", 2);
    assertSameResponse(200, "/v3/lease/revoke", "{'ID':'77'}");
    assertSameError(
        404, "etcdserver: requested lease not found", "/v3/kv/lease/revoke", "{'ID':'77'}");
  }

  @Test
  @Order(4)
  void watches() throws Exception {
    assertSameResponse(200, "/v3/kv/put", "{'key':'<w>','value':'<1>'}");
    assertSameResponse(200, "/v3/kv/deleterange", "{'key':'<w>'}");
    assertSameStream(
        "/v3/watch",
        "{'create_request':{'key':'<w>','start_revision':'4','filters':['NODELETE'],'prev_kv':true}}",
        2);
    assertSameStream("/v3/watch", "{'create_request':{'key':'<w>','start_revision':4}}", 2);
    assertSameStream(
        "/v3/watch",
        "{'create_request':{'key':'<w>','watch_id':7}}{'cancel_request':{'watch_id':7}}",
        2);
  }

  @Test
  @Order(5)
  void locksAndElections() throws Exception {
    assertSameResponse(200, "/v3/lease/grant", "{'TTL':60,'ID':'99'}");
    assertSameResponse(200, "/v3/lock/lock", "{'name':'<l>','lease':99}");
    assertSameResponse(200, "/v3/lock/unlock", "{'key':'<l/63>'}");
    assertSameError(500, "election: no leader", "/v3/election/leader", "{'name':'<e>'}");
    assertSameResponse(200, "/v3/election/campaign", "{'name':'<e>','lease':99,'value':'<me>'}");
    assertSameResponse(200, "/v3/election/leader", "{'name':'<e>'}");
    assertSameStream("/v3/election/observe", "{'name':'<e>'}", 1);
    String rev =
        JsonParser.parseString(send(tidemark, "/v3/election/leader", "{'name':'<e>'}"))
            .getAsJsonObject()
            .getAsJsonObject("kv")
            .get("create_revision")
            .getAsString();
    String leader = "'leader':{'name':'<e>','key':'<e/63>','rev':'" + rev + "','lease':'99'}";
    assertSameResponse(200, "/v3/election/proclaim", "{" + leader + ",'value':'<again>'}");
    assertSameResponse(200, "/v3/election/resign", "{" + leader + "}");
    assertSameResponse(200, "/v3/lease/revoke", "{'ID':'99'}");
  }

  @Test
  @Order(6)
  void cluster() throws Exception {
    assertSameResponse(200, "/v3/cluster/member/list", "{}");
    assertSameResponse(200, "/v3/maintenance/defragment", "{}");
    assertSameError(
        400,
        "etcdserver: bad leader transferee",
        "/v3/maintenance/transfer-leadership",
        "{'targetID':'5'}");
    for (ProcessCluster each : List.of(etcd, tidemark)) {
      var status = fetchJson(each, "/v3/maintenance/status", "").body().getAsJsonObject();
      assertTrue(status.keySet().containsAll(List.of("header", "version", "dbSize", "leader")));
      assertTrue(status.get("version").getAsString().startsWith("3."));
      assertTrue(fetchJson(each, "/v3/maintenance/hash", "").body().getAsJsonObject().has("hash"));
    }
  }

  @Test
  @Order(6)
  void unknownMembers() throws Exception {
    assertSameError(
        400,
        "etcdserver: given member URLs are invalid",
        "/v3/cluster/member/add",
        "{'peerURLs':['nowhere']}");
    for (String path : List.of("remove", "promote")) {
      assertSameError(
          404, "etcdserver: member not found", "/v3/cluster/member/" + path, "{'ID':'5'}");
    }
    assertSameError(
        404,
        "etcdserver: member not found",
        "/v3/cluster/member/update",
        "{'ID':'5','peerURLs':['http://127.0.0.1:1']}");
  }

  @Test
  @Order(6)
  void alarms() throws Exception {
    String alarmFields = "'memberID':'5','alarm':'NOSPACE'}";
    for (String body :
        List.of(
            "{'action':'ACTIVATE'," + alarmFields,
            "{}",
            "{'action':'DEACTIVATE'," + alarmFields,
            "{}")) {
      assertSameResponse(200, "/v3/maintenance/alarm", body);
    }
  }

  @Test
  @Order(6)
  void hashKv() throws Exception {
    assertSameExceptHash("");
    assertSameExceptHash("{'revision':'5'}");
    String path = "/v3/maintenance/hashkv";
    assertSameError(
        400, "etcdserver: mvcc: required revision has been compacted", path, "{'revision':'2'}");
    assertSameError(
        400, "etcdserver: mvcc: required revision is a future revision", path, "{'revision':1000}");
  }

  /**
   * Compares HashKV responses. Tidemark's hash differs from etcd's by design, so it is compared
   * with the hash that Tidemark returns over gRPC.
   */
  private static void assertSameExceptHash(String body) throws Exception {
    JsonObject expected = fetchJson(etcd, "/v3/maintenance/hashkv", body).body().getAsJsonObject();
    JsonObject actual =
        fetchJson(tidemark, "/v3/maintenance/hashkv", body).body().getAsJsonObject();
    List<String> login = tokens.isEmpty() ? List.of() : List.of("--user=root:p");
    ExternalCommand.Result grpc =
        EtcdBinaries.etcdctl("--endpoints=" + tidemark.endpoint(0), "endpoint", "hashkv")
            .withArgs("--rev=" + expected.get("hash_revision").getAsString())
            .withArgs(login.toArray(String[]::new))
            .run(Duration.ofSeconds(30));
    assertEquals(0, grpc.exitCode(), grpc::describe);
    expected.addProperty("hash", Long.parseLong(grpc.out().split(", ", -1)[1]));
    assertEquals(expected, actual, body);
  }

  @Test
  @Order(8)
  void downgrade() throws Exception {
    tokens = Map.of();
    String path = "/v3/maintenance/downgrade";
    assertSameError(
        400,
        "etcdserver: wrong downgrade target version format",
        path,
        "{'action':'VALIDATE','version':'three'}");
    assertSameError(
        400,
        "etcdserver: invalid downgrade target version",
        path,
        "{'action':'ENABLE','version':'3.5'}");
    assertSameError(500, "etcdserver: unknown method", path, "{'action':7,'version':'3.6'}");
    assertSameResponse(200, path, "{'action':'CANCEL'}");
    // The valid targets are each product's own releases, so only Tidemark is checked from here on.
    assertEquals(400, fetchJson(tidemark, path, "{'action':'ENABLE','version':'3.6'}").status());
    assertEquals(200, fetchJson(tidemark, path, "{'action':'ENABLE','version':'0.7.0'}").status());
    JsonResponse again = fetchJson(tidemark, path, "{'action':'ENABLE','version':'0.7'}");
    assertEquals(400, again.status());
    assertEquals(
        "etcdserver: cluster has a downgrade job in progress",
        again.body().getAsJsonObject().get("message").getAsString());
    assertEquals(200, fetchJson(tidemark, path, "{'action':'CANCEL'}").status());
    assertEquals(200, fetchJson(tidemark, path, "{'action':'VALIDATE','version':'0.7'}").status());
  }

  /** Checks only the framing of the snapshot stream, because the two files differ. */
  @Test
  @Order(6)
  void snapshot() throws Exception {
    for (ProcessCluster each : List.of(etcd, tidemark)) {
      long bytes = 0;
      long remaining = -1;
      var response =
          GatewayRequests.HTTP.send(
              request(each, "/v3/maintenance/snapshot", ""), BodyHandlers.ofLines());
      assertEquals(200, response.statusCode());
      for (String line : response.body().toList()) {
        JsonObject result =
            JsonParser.parseString(line).getAsJsonObject().getAsJsonObject("result");
        int blob =
            result.has("blob")
                ? Base64.getDecoder().decode(result.get("blob").getAsString()).length
                : 0;
        long remainingBytes =
            result.has("remaining_bytes") ? result.get("remaining_bytes").getAsLong() : 0;
        assertTrue(
            remaining <= 0 || remainingBytes == remaining - blob,
            line.length() + " " + remainingBytes);
        bytes += blob;
        remaining = remainingBytes;
      }
      assertEquals(0, remaining);
      // A snapshot is a whole number of 4 KiB pages followed by a SHA-256 checksum.
      assertEquals(32, bytes % 4096);
    }
  }

  @Test
  @Order(7)
  void users() throws Exception {
    assertSameResponse(200, "/v3/auth/role/add", "{'name':'root'}");
    assertSameResponse(200, "/v3/auth/role/add", "{'name':'r'}");
    assertSameResponse(
        200,
        "/v3/auth/role/grant",
        "{'name':'r','perm':{'permType':'READWRITE','key':'<a>','range_end':'<b>'}}");
    assertSameResponse(200, "/v3/auth/role/get", "{'role':'r'}");
    assertSameResponse(200, "/v3/auth/role/list", "{}");
    assertSameResponse(200, "/v3/auth/user/add", "{'name':'root','password':'p'}");
    assertSameResponse(200, "/v3/auth/user/add", "{'name':'u','password':'p'}");
    assertSameResponse(200, "/v3/auth/user/changepw", "{'name':'u','password':'q'}");
    assertSameResponse(200, "/v3/auth/user/grant", "{'user':'root','role':'root'}");
    assertSameResponse(200, "/v3/auth/user/grant", "{'user':'u','role':'r'}");
    assertSameResponse(200, "/v3/auth/user/get", "{'name':'u'}");
    assertSameResponse(200, "/v3/auth/user/list", "{}");
    assertSameResponse(200, "/v3/auth/status", "{}");
    assertSameResponse(200, "/v3/auth/enable", "{}");
    assertSameResponse(200, "/v3/auth/status", "");
    assertSameError(400, "etcdserver: user name is empty", "/v3/kv/put", "{'key':'<a>'}");
    assertSameError(
        400,
        "etcdserver: authentication failed, invalid user ID or password",
        "/v3/auth/authenticate",
        "{'name':'u','password':'p'}");
    assertSameError(400, "etcdserver: user name is empty", "/v3/maintenance/hashkv", "{}");
    login("{'name':'u','password':'q'}");
    assertSameResponse(200, "/v3/kv/put", "{'key':'<a>'}");
    assertSameError(403, "etcdserver: permission denied", "/v3/kv/put", "{'key':'<z>'}");
    login("{'name':'root','password':'p'}");
    assertSameExceptHash("{}");
    assertSameResponse(200, "/v3/auth/user/revoke", "{'name':'u','role':'r'}");
    assertSameResponse(200, "/v3/auth/user/delete", "{'name':'u'}");
    assertSameResponse(200, "/v3/auth/role/revoke", "{'role':'r','key':'<a>','range_end':'<b>'}");
    assertSameResponse(200, "/v3/auth/role/delete", "{'role':'r'}");
    assertSameResponse(200, "/v3/auth/disable", "{}");
  }

  @Test
  @Order(9)
  void everyPathIsCovered() throws Exception {
    Set<String> uncovered = new TreeSet<>(PATHS);
    uncovered.removeAll(REQUESTED_PATHS);
    assertEquals(Set.of(), uncovered);
  }

  private static void login(String credentials) throws Exception {
    tokens = Map.of();
    tokens = Map.of(etcd, token(etcd, credentials), tidemark, token(tidemark, credentials));
  }

  private static String token(ProcessCluster cluster, String credentials) throws Exception {
    return JsonParser.parseString(send(cluster, "/v3/auth/authenticate", credentials))
        .getAsJsonObject()
        .get("token")
        .getAsString();
  }
}
