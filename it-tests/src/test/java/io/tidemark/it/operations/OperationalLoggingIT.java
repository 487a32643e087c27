package io.tidemark.it.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.AlarmType;
import io.tidemark.api.etcdserverpb.AuthDisableRequest;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthRoleAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import io.tidemark.api.etcdserverpb.DefragmentRequest;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.SnapshotRequest;
import io.tidemark.it.client.MemberClient;
import io.tidemark.it.harness.ClusterSpec;
import io.tidemark.it.harness.ProcessCluster;
import io.tidemark.it.process.Await;
import io.tidemark.it.process.ExternalCommand;
import io.tidemark.it.process.MemberProcess;
import io.tidemark.it.process.MemberSpec;
import io.tidemark.it.process.OutputLog;
import io.tidemark.it.process.PortAllocator;
import io.tidemark.it.process.Product;
import io.tidemark.it.process.TestCertificateAuthority;
import io.tidemark.it.support.ClustersExtension;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * One cluster through the events that an operator looks for in the log. Messages, levels and field
 * names are etcd 3.7's.
 */
@Tag("operations")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class OperationalLoggingIT {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final String SECRET = "s3cret";

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();
  @TempDir static Path directory;

  private static final List<String> IDS = new ArrayList<>();
  private static TestCertificateAuthority authority;
  private static TestCertificateAuthority.Identity identity;
  private static ProcessCluster cluster;

  /** The member that has been restarted with TLS on a client port and a metrics port. */
  private static int restarted;

  private static int tlsClientPort;
  private static int tlsMetricsPort;

  @BeforeAll
  static void start() {
    assumeTrue(Product.underTest() == Product.TIDEMARK);
    authority = new TestCertificateAuthority(directory.resolve("ours"), "ours");
    identity = authority.sign("member");
    cluster =
        CLUSTERS.start(
            ClusterSpec.of(3)
                .overTls()
                .flags(
                    "--peer-cert-file=" + identity.certificate(),
                    "--peer-key-file=" + identity.key(),
                    "--peer-trusted-ca-file=" + authority.certificate(),
                    "--peer-client-cert-auth",
                    "--peer-cert-allowed-cn=member",
                    "--snapshot-count=20",
                    "--snapshot-catchup-entries=1",
                    "--strict-reconfig-check=false",
                    "--warning-apply-duration=1m",
                    "--warning-unary-request-duration=1m"));
    for (MemberClient client : cluster.clients()) {
      IDS.add(Long.toHexString(client.status().answer().getHeader().getMemberId()));
    }
  }

  /**
   * Waits for a line; {@code message} is a regular expression, {@code fields} are names and values
   * in turn.
   */
  private static JsonObject logged(int member, String level, String message, String... fields) {
    Predicate<String> wanted =
        line -> {
          if (!line.startsWith("{")) {
            return false;
          }
          JsonObject entry = JsonParser.parseString(line).getAsJsonObject();
          boolean matches =
              entry.get("level").getAsString().equals(level)
                  && entry.get("msg").getAsString().matches(message);
          for (int i = 0; i < fields.length; i += 2) {
            matches &=
                entry.has(fields[i]) && entry.get(fields[i]).getAsString().equals(fields[i + 1]);
          }
          return matches;
        };
    String what = level + " " + message + " " + List.of(fields) + " on m" + member;
    return JsonParser.parseString(cluster.member(member).output().awaitLine(what, wanted, LIMIT))
        .getAsJsonObject();
  }

  private static void loggedByAll(String level, String message, String... fields) {
    for (int member = 0; member < IDS.size(); member++) {
      logged(member, level, message, fields);
    }
  }

  private static long peerMetric(String name, int member, int peer) {
    return cluster
        .metrics(member)
        .get(
            "etcd_network_%s{Local=\"%s\",Remote=\"%s\"}"
                .formatted(name, IDS.get(member), IDS.get(peer)));
  }

  @Test
  @Order(1)
  void startLogsVersionConfigurationAndPeers() {
    for (int member = 0; member < IDS.size(); member++) {
      JsonObject line =
          logged(
              member,
              "info",
              "starting an etcd server",
              "name",
              "m" + member,
              "snapshot-count",
              "20",
              "data-dir",
              cluster.member(member).spec().dataDir().toString());
      assertTrue(line.get("etcd-version").getAsString().startsWith("3.7."), line::toString);
      logged(member, "info", "starting local member", "local-member-id", IDS.get(member));
      logged(member, "info", "starting with peer TLS", "allowed-cn", "member");
      logged(member, "info", IDS.get(member) + " switched to configuration voters=.*");
      logged(member, "info", "published local member to cluster through raft");
      for (int peer : cluster.allBut(member)) {
        logged(member, "info", "peer became active", "peer-id", IDS.get(peer));
        assertEquals(1, peerMetric("active_peers", member, peer));
        assertEquals(1, peerMetric("known_peers", member, peer));
      }
    }
  }

  @Test
  @Order(2)
  void aPausedLeaderReportsLateHeartbeats() {
    int leader = cluster.awaitLeader();
    MemberProcess process = cluster.member(leader);
    long before = cluster.metrics(leader).get("etcd_server_heartbeat_send_failures_total");
    process.pause();
    try {
      MemberClient client = cluster.client(leader).patient(Duration.ofMillis(150));
      assertFalse(client.status().answered());
      assertFalse(client.status().answered());
    } finally {
      process.resume();
    }
    logged(leader, "warn", "leader failed to send out heartbeat on time; .*");
    Await.until(
        "a late heartbeat",
        LIMIT,
        () -> cluster.metrics(leader).get("etcd_server_heartbeat_send_failures_total") > before);
  }

  @Test
  @Order(3)
  void everyMemberLogsTheElectionAfterTheLeaderIsKilled() {
    restarted = cluster.awaitLeader();
    cluster.kill(restarted);
    int leader = cluster.awaitLeader(cluster.allBut(restarted));
    String id = IDS.get(leader);
    long term = cluster.client(leader).status().answer().getRaftTerm();
    logged(leader, "info", id + " is starting a new election at term \\d+");
    logged(leader, "info", id + " .* sent MsgVote request to \\w+ at term " + term);
    logged(leader, "info", id + " became leader at term " + term);
    for (int member : cluster.allBut(restarted)) {
      logged(
          member,
          "info",
          "raft.node: \\w+ (elected leader|changed leader from \\w+ to) " + id + " at term " + term,
          "leader-member-id",
          id,
          "term",
          Long.toString(term));
      if (member != leader) {
        logged(member, "info", IDS.get(member) + " cast MsgVote for " + id + " .* at term " + term);
        logged(member, "info", IDS.get(member) + " became follower at term " + term);
      }
      logged(member, "warn", "peer became inactive .*", "peer-id", IDS.get(restarted));
      assertEquals(0, peerMetric("active_peers", member, restarted));
      assertTrue(peerMetric("disconnected_peers_total", member, restarted) >= 1);
    }
  }

  @Test
  @Order(4)
  void aRestartedMemberLogsTheSnapshotThatItReceives() {
    int leader = cluster.awaitLeader(cluster.allBut(restarted));
    MemberClient client = cluster.client(leader);
    long behind = client.status().answer().getRaftIndex();
    // The log is purged in whole segments.
    String value = SECRET + "x".repeat(256 * 1024);
    Await.until(
        "a purged log",
        LIMIT,
        () ->
            client.put("k", value).answered()
                && cluster.metrics(leader).get("tidemark_raft_log_start_index") > behind + 1);
    logged(leader, "info", "triggering snapshot");
    logged(leader, "info", "saved snapshot to disk");

    tlsClientPort = PortAllocator.free();
    tlsMetricsPort = PortAllocator.free();
    MemberSpec spec = cluster.member(restarted).spec();
    List<String> flags = new ArrayList<>(spec.flags());
    flags.addAll(
        List.of(
            "--listen-client-urls=" + spec.clientUrl() + ",https://127.0.0.1:" + tlsClientPort,
            "--listen-metrics-urls=https://127.0.0.1:" + tlsMetricsPort,
            "--cert-file=" + identity.certificate(),
            "--key-file=" + identity.key(),
            "--trusted-ca-file=" + authority.certificate(),
            "--client-cert-auth"));
    cluster.member(restarted).respec(spec.among(spec.initialCluster(), flags));
    cluster.restart(restarted);

    String sender =
        logged(restarted, "info", "received and saved database snapshot")
            .get("remote-snapshot-sender-id")
            .getAsString();
    logged(restarted, "info", "applied snapshot");
    logged(
        IDS.indexOf(sender),
        "info",
        "sent database snapshot",
        "remote-peer-id",
        IDS.get(restarted));
    assertTrue(
        cluster
                .metrics(restarted)
                .get("etcd_network_snapshot_receive_success{From=\"" + sender + "\"}")
            >= 1);
    assertTrue(
        cluster
                .metrics(IDS.indexOf(sender))
                .get("etcd_network_snapshot_send_success{To=\"" + IDS.get(restarted) + "\"}")
            >= 1);
  }

  private static void curl(String scheme, int port, String... options) {
    ExternalCommand.Result ended =
        ExternalCommand.of("curl", "--silent", "--insecure", "--noproxy", "*")
            .with(options)
            .with(scheme + "://127.0.0.1:" + port + "/" + SECRET)
            .run(LIMIT);
    assertNotEquals(0, ended.code(), ended::all);
  }

  private static void rejected(String endpoint, int port, String error) {
    logged(
        restarted,
        "warn",
        "rejected connection on " + endpoint + " endpoint",
        "local-addr",
        "127.0.0.1:" + port,
        "error",
        error);
  }

  @Test
  @Order(5)
  void rejectedHandshakesAreLoggedOnEveryPort() {
    TestCertificateAuthority.Identity foreign =
        new TestCertificateAuthority(directory.resolve("foreign"), "foreign").sign("member");
    int peerPort = cluster.member(restarted).spec().peerPort();
    for (int port : List.of(tlsClientPort, tlsMetricsPort, peerPort)) {
      String endpoint = port == peerPort ? "peer" : "client";
      curl("http", port);
      rejected(endpoint, port, "tls: first record does not look like a TLS handshake");
      curl("https", port);
      rejected(endpoint, port, "tls: client didn't provide a certificate");
      curl(
          "https",
          port,
          "--cert",
          foreign.certificate().toString(),
          "--key",
          foreign.key().toString());
      rejected(
          endpoint,
          port,
          "tls: failed to verify certificate: x509: certificate signed by unknown authority");
    }
    TestCertificateAuthority.Identity visitor = authority.sign("visitor");
    curl(
        "https",
        peerPort,
        "--cert",
        visitor.certificate().toString(),
        "--key",
        visitor.key().toString());
    rejected("peer", peerPort, "tls: client certificate authentication failed");
  }

  @Test
  @Order(6)
  void aFloodOfRejectedHandshakesIsCounted() throws IOException {
    OutputLog output = cluster.member(restarted).output();
    long before = rejectedClients(output);
    for (int n = 0; n < 200; n++) {
      try (Socket socket = new Socket("127.0.0.1", tlsClientPort)) {
        socket.getOutputStream().write("GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.UTF_8));
        socket.getInputStream().readAllBytes();
      }
    }
    output.awaitLine(
        "a count",
        line -> line.contains("client endpoint") && line.contains("\"suppressed\""),
        LIMIT);
    Await.until(
        "every connection logged or counted", LIMIT, () -> rejectedClients(output) == before + 200);
  }

  private static long rejectedClients(OutputLog output) {
    return output.lines().stream()
        .filter(line -> line.contains("rejected connection on client endpoint"))
        .map(line -> JsonParser.parseString(line).getAsJsonObject())
        .mapToLong(line -> 1 + (line.has("suppressed") ? line.get("suppressed").getAsLong() : 0))
        .sum();
  }

  @Test
  @Order(7)
  void maintenanceIsLogged() {
    MemberClient client = cluster.client(0);
    long revision = client.put("k", SECRET).answer().getHeader().getRevision();
    client.compact(revision).answer();
    loggedByAll(
        "info", "finished scheduled compaction", "compact-revision", Long.toString(revision));

    MaintenanceGrpc.MaintenanceBlockingStub maintenance =
        MaintenanceGrpc.newBlockingStub(client.channel());
    maintenance.defragment(DefragmentRequest.getDefaultInstance());
    logged(0, "info", "finished defragment");
    maintenance.snapshot(SnapshotRequest.getDefaultInstance()).forEachRemaining(chunk -> {});
    logged(0, "info", "successfully sent database snapshot to client");

    AlarmRequest.Builder alarm =
        AlarmRequest.newBuilder().setMemberID(10).setAlarm(AlarmType.NOSPACE);
    client.alarm(alarm.setAction(AlarmRequest.AlarmAction.ACTIVATE).build()).answer();
    loggedByAll("warn", "alarm raised", "alarm", "NOSPACE", "from", "a");
    client.alarm(alarm.setAction(AlarmRequest.AlarmAction.DEACTIVATE).build()).answer();
    loggedByAll("warn", "alarm disarmed", "alarm", "NOSPACE", "from", "a");
  }

  @Test
  @Order(8)
  void membershipChangesAreLoggedByEveryMember() {
    MemberClient client = cluster.client(0);
    int joiner = cluster.newcomer();
    MemberSpec spec = cluster.member(joiner).spec();
    long added =
        client
            .memberAdd(URI.create("https://127.0.0.1:" + PortAllocator.free()), true)
            .answer()
            .getMember()
            .getID();
    String id = Long.toHexString(added);
    loggedByAll("info", "added member", "added-peer-id", id, "added-peer-is-learner", "true");
    client.memberUpdate(added, spec.peerUrl()).answer();
    loggedByAll(
        "info",
        "updated member",
        "updated-remote-peer-id",
        id,
        "updated-remote-peer-urls",
        spec.peerUrl().toString());
    cluster.join(
        joiner,
        cluster.member(0).spec().initialCluster() + "," + spec.name() + "=" + spec.peerUrl());
    Await.until("the promotion", LIMIT, () -> client.memberPromote(added).answered());
    loggedByAll("info", "promote member", "promoted-member-id", id);
    client.memberRemove(added).answer();
    loggedByAll("info", "removed member", "removed-remote-peer-id", id);
    logged(joiner, "warn", "data-dir used by this member must be removed");
  }

  @Test
  @Order(9)
  void authChangesAreLoggedWithoutSecrets() {
    AuthGrpc.AuthBlockingStub auth = cluster.client(0).auth();
    auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword(SECRET).build());
    auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("root").build());
    auth.userGrantRole(
        AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    auth.authEnable(AuthEnableRequest.getDefaultInstance());
    AuthenticateRequest.Builder login = AuthenticateRequest.newBuilder().setName("root");
    String token = auth.authenticate(login.setPassword(SECRET).build()).getToken();
    assertThrows(
        StatusRuntimeException.class,
        () -> auth.authenticate(login.setPassword(SECRET + "?").build()));
    cluster.client(0).withToken(token).auth().authDisable(AuthDisableRequest.getDefaultInstance());
    loggedByAll("info", "added a user", "user-name", "root");
    loggedByAll("info", "granted a role to a user", "added-role-name", "root");
    loggedByAll("info", "enabled authentication");
    loggedByAll("info", "disabled authentication");
    logged(0, "warn", "invalid authentication was requested", "user", "root");
    String logs = cluster.logs();
    for (String secret :
        List.of(
            SECRET,
            HexFormat.of().formatHex(SECRET.getBytes(StandardCharsets.UTF_8)),
            token,
            "$2a$")) {
      assertFalse(logs.contains(secret), secret);
    }
  }

  @Test
  @Order(10)
  void stopIsLogged() {
    int leader = cluster.awaitLeader(Set.of(0, 1, 2));
    cluster.member(leader).terminate();
    logged(leader, "info", "received signal; shutting down");
    logged(leader, "info", "closing etcd server", "name", "m" + leader);
    logged(leader, "info", "leadership transfer starting", "local-member-id", IDS.get(leader));
    logged(leader, "info", "closed etcd server|shutdown timed out; .*");
  }
}
