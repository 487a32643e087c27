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
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.testkit.pki.TestCertificateAuthority;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.MemberSpec;
import io.tidemark.tools.process.OutputLog;
import io.tidemark.tools.process.PortAllocator;
import io.tidemark.tools.process.Product;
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
 * Takes one cluster through the events that operators look for in the log, and checks that the
 * messages, levels and field names match etcd 3.7's.
 */
@Tag("operations")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class OperationalLoggingIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final String SECRET = "s3cret";

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();
  @TempDir static Path directory;

  private static final List<String> MEMBER_IDS = new ArrayList<>();
  private static TestCertificateAuthority ca;
  private static TestCertificateAuthority.Identity identity;
  private static ProcessCluster cluster;

  /** The member that has been restarted with TLS on a client port and a metrics port. */
  private static int restarted;

  private static int tlsClientPort;
  private static int tlsMetricsPort;

  @BeforeAll
  static void start() {
    assumeTrue(Product.underTest() == Product.TIDEMARK);
    ca = new TestCertificateAuthority(directory.resolve("ours"), "ours");
    identity = ca.issue("member");
    cluster =
        CLUSTERS.start(
            ClusterSpec.of(3)
                .withPeerTls()
                .flags(
                    "--peer-cert-file=" + identity.certificate(),
                    "--peer-key-file=" + identity.key(),
                    "--peer-trusted-ca-file=" + ca.certificate(),
                    "--peer-client-cert-auth",
                    "--peer-cert-allowed-cn=member",
                    "--snapshot-count=20",
                    "--snapshot-catchup-entries=1",
                    "--strict-reconfig-check=false",
                    "--warning-apply-duration=1m",
                    "--warning-unary-request-duration=1m"));
    for (MemberClient client : cluster.clients()) {
      MEMBER_IDS.add(Long.toHexString(client.status().orThrow().getHeader().getMemberId()));
    }
  }

  /**
   * Waits for a matching log entry and returns it.
   *
   * @param message a regular expression for the whole message
   * @param fields alternating field names and expected values
   */
  private static JsonObject awaitLog(int member, String level, String message, String... fields) {
    Predicate<String> matcher =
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
    String description = level + " " + message + " " + List.of(fields) + " on m" + member;
    return JsonParser.parseString(
            cluster.member(member).output().awaitLine(description, matcher, TIMEOUT))
        .getAsJsonObject();
  }

  private static void awaitLogOnAllMembers(String level, String message, String... fields) {
    for (int member = 0; member < MEMBER_IDS.size(); member++) {
      awaitLog(member, level, message, fields);
    }
  }

  private static long peerMetric(String name, int member, int peer) {
    return cluster
        .metrics(member)
        .get(
            "etcd_network_%s{Local=\"%s\",Remote=\"%s\"}"
                .formatted(name, MEMBER_IDS.get(member), MEMBER_IDS.get(peer)));
  }

  @Test
  @Order(1)
  void startLogsVersionConfigurationAndPeers() {
    for (int member = 0; member < MEMBER_IDS.size(); member++) {
      JsonObject line =
          awaitLog(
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
      awaitLog(member, "info", "starting local member", "local-member-id", MEMBER_IDS.get(member));
      awaitLog(member, "info", "starting with peer TLS", "allowed-cn", "member");
      awaitLog(member, "info", MEMBER_IDS.get(member) + " switched to configuration voters=.*");
      awaitLog(member, "info", "published local member to cluster through raft");
      for (int peer : cluster.allBut(member)) {
        awaitLog(member, "info", "peer became active", "peer-id", MEMBER_IDS.get(peer));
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
      MemberClient client = cluster.client(leader).withTimeout(Duration.ofMillis(150));
      assertFalse(client.status().isSuccess());
      assertFalse(client.status().isSuccess());
    } finally {
      process.resume();
    }
    awaitLog(leader, "warn", "leader failed to send out heartbeat on time; .*");
    Await.until(
        "a late heartbeat",
        TIMEOUT,
        () -> cluster.metrics(leader).get("etcd_server_heartbeat_send_failures_total") > before);
  }

  @Test
  @Order(3)
  void everyMemberLogsTheElectionAfterTheLeaderIsKilled() {
    restarted = cluster.awaitLeader();
    cluster.kill(restarted);
    int leader = cluster.awaitLeader(cluster.allBut(restarted));
    String id = MEMBER_IDS.get(leader);
    long term = cluster.client(leader).status().orThrow().getRaftTerm();
    awaitLog(leader, "info", id + " is starting a new election at term \\d+");
    awaitLog(leader, "info", id + " .* sent MsgVote request to \\w+ at term " + term);
    awaitLog(leader, "info", id + " became leader at term " + term);
    for (int member : cluster.allBut(restarted)) {
      awaitLog(
          member,
          "info",
          "raft.node: \\w+ (elected leader|changed leader from \\w+ to) " + id + " at term " + term,
          "leader-member-id",
          id,
          "leader-member-name",
          cluster.member(leader).spec().name(),
          "term",
          Long.toString(term));
      if (member != leader) {
        awaitLog(
            member,
            "info",
            MEMBER_IDS.get(member) + " cast MsgVote for " + id + " .* at term " + term);
        awaitLog(member, "info", MEMBER_IDS.get(member) + " became follower at term " + term);
      }
      awaitLog(member, "warn", "peer became inactive .*", "peer-id", MEMBER_IDS.get(restarted));
      assertEquals(0, peerMetric("active_peers", member, restarted));
      List<String> lines = cluster.member(member).output().lines();
      assertEquals(List.of(), lines.stream().filter(line -> line.contains(" onError")).toList());
      List<String> steps =
          member == leader
              ? List.of(
                  "lost leader",
                  "became pre-candidate",
                  "sent MsgPreVote",
                  "became candidate",
                  "sent MsgVote",
                  "became leader")
              : List.of("lost leader", "became follower", "cast MsgVote");
      String inOrder = "(?s).*" + String.join(".*?", steps) + "[^\n]* at term " + term + ".*";
      assertTrue(String.join("\n", lines).matches(inOrder), lines::toString);
      assertTrue(peerMetric("disconnected_peers_total", member, restarted) >= 1);
    }
  }

  @Test
  @Order(4)
  void aRestartedMemberLogsTheSnapshotThatItReceives() {
    int leader = cluster.awaitLeader(cluster.allBut(restarted));
    MemberClient client = cluster.client(leader);
    long missedFromIndex = client.status().orThrow().getRaftIndex();
    // The log is purged in whole segments.
    String value = SECRET + "x".repeat(256 * 1024);
    Await.until(
        "a purged log",
        TIMEOUT,
        () ->
            client.put("k", value).isSuccess()
                && cluster.metrics(leader).get("tidemark_raft_log_start_index")
                    > missedFromIndex + 1);
    awaitLog(leader, "info", "triggering snapshot");
    awaitLog(leader, "info", "saved snapshot to disk");

    tlsClientPort = PortAllocator.allocate();
    tlsMetricsPort = PortAllocator.allocate();
    MemberSpec spec = cluster.member(restarted).spec();
    List<String> flags = new ArrayList<>(spec.flags());
    flags.addAll(
        List.of(
            "--listen-client-urls=" + spec.clientUrl() + ",https://127.0.0.1:" + tlsClientPort,
            "--listen-metrics-urls=https://127.0.0.1:" + tlsMetricsPort,
            "--cert-file=" + identity.certificate(),
            "--key-file=" + identity.key(),
            "--trusted-ca-file=" + ca.certificate(),
            "--client-cert-auth"));
    cluster.member(restarted).setSpec(spec.withInitialCluster(spec.initialCluster(), flags));
    cluster.restart(restarted);

    String sender =
        awaitLog(restarted, "info", "received and saved database snapshot")
            .get("remote-snapshot-sender-id")
            .getAsString();
    awaitLog(restarted, "info", "applied snapshot");
    awaitLog(
        MEMBER_IDS.indexOf(sender),
        "info",
        "sent database snapshot",
        "remote-peer-id",
        MEMBER_IDS.get(restarted));
    assertTrue(
        cluster
                .metrics(restarted)
                .get("etcd_network_snapshot_receive_success{From=\"" + sender + "\"}")
            >= 1);
    assertTrue(
        cluster
                .metrics(MEMBER_IDS.indexOf(sender))
                .get("etcd_network_snapshot_send_success{To=\"" + MEMBER_IDS.get(restarted) + "\"}")
            >= 1);
  }

  private static void curl(String scheme, int port, String... options) {
    ExternalCommand.Result result =
        ExternalCommand.of("curl", "--silent", "--insecure", "--noproxy", "*")
            .withArgs(options)
            .withArgs(scheme + "://127.0.0.1:" + port + "/" + SECRET)
            .run(TIMEOUT);
    assertNotEquals(0, result.exitCode(), result::describe);
  }

  private static void awaitRejectionLog(String endpoint, int port, String error) {
    awaitLog(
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
    TestCertificateAuthority.Identity untrusted =
        new TestCertificateAuthority(directory.resolve("foreign"), "foreign").issue("member");
    int peerPort = cluster.member(restarted).spec().peerPort();
    for (int port : List.of(tlsClientPort, tlsMetricsPort, peerPort)) {
      String endpoint = port == peerPort ? "peer" : "client";
      curl("http", port);
      awaitRejectionLog(endpoint, port, "tls: first record does not look like a TLS handshake");
      curl("https", port);
      awaitRejectionLog(endpoint, port, "tls: client didn't provide a certificate");
      curl(
          "https",
          port,
          "--cert",
          untrusted.certificate().toString(),
          "--key",
          untrusted.key().toString());
      awaitRejectionLog(
          endpoint,
          port,
          "tls: failed to verify certificate: x509: certificate signed by unknown authority");
    }
    TestCertificateAuthority.Identity wrongCommonName = ca.issue("visitor");
    curl(
        "https",
        peerPort,
        "--cert",
        wrongCommonName.certificate().toString(),
        "--key",
        wrongCommonName.key().toString());
    awaitRejectionLog("peer", peerPort, "tls: client certificate authentication failed");
  }

  @Test
  @Order(6)
  void aFloodOfRejectedHandshakesIsCounted() throws IOException {
    OutputLog output = cluster.member(restarted).output();
    long before = rejectedConnectionCount(output);
    for (int n = 0; n < 200; n++) {
      try (Socket socket = new Socket("127.0.0.1", tlsClientPort)) {
        socket.getOutputStream().write("GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.UTF_8));
        socket.getInputStream().readAllBytes();
      }
    }
    output.awaitLine(
        "a log line with a suppressed count",
        line -> line.contains("client endpoint") && line.contains("\"suppressed\""),
        TIMEOUT);
    Await.until(
        "every connection logged or counted",
        TIMEOUT,
        () -> rejectedConnectionCount(output) == before + 200);
  }

  private static long rejectedConnectionCount(OutputLog output) {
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
    long revision = client.put("k", SECRET).orThrow().getHeader().getRevision();
    client.compact(revision).orThrow();
    awaitLogOnAllMembers(
        "info", "finished scheduled compaction", "compact-revision", Long.toString(revision));

    MaintenanceGrpc.MaintenanceBlockingStub maintenance =
        MaintenanceGrpc.newBlockingStub(client.channel());
    maintenance.defragment(DefragmentRequest.getDefaultInstance());
    awaitLog(0, "info", "finished defragment");
    maintenance.snapshot(SnapshotRequest.getDefaultInstance()).forEachRemaining(chunk -> {});
    awaitLog(0, "info", "successfully sent database snapshot to client");

    AlarmRequest.Builder alarm =
        AlarmRequest.newBuilder().setMemberID(10).setAlarm(AlarmType.NOSPACE);
    client.alarm(alarm.setAction(AlarmRequest.AlarmAction.ACTIVATE).build()).orThrow();
    awaitLogOnAllMembers("warn", "alarm raised", "alarm", "NOSPACE", "from", "a");
    client.alarm(alarm.setAction(AlarmRequest.AlarmAction.DEACTIVATE).build()).orThrow();
    awaitLogOnAllMembers("warn", "alarm disarmed", "alarm", "NOSPACE", "from", "a");
  }

  @Test
  @Order(8)
  void membershipChangesAreLoggedByEveryMember() {
    MemberClient client = cluster.client(0);
    int joiner = cluster.allocateMember();
    MemberSpec spec = cluster.member(joiner).spec();
    long added =
        client
            .memberAdd(URI.create("https://127.0.0.1:" + PortAllocator.allocate()), true)
            .orThrow()
            .getMember()
            .getID();
    String id = Long.toHexString(added);
    awaitLogOnAllMembers(
        "info", "added member", "added-peer-id", id, "added-peer-is-learner", "true");
    client.memberUpdate(added, spec.peerUrl()).orThrow();
    awaitLogOnAllMembers(
        "info",
        "updated member",
        "updated-remote-peer-id",
        id,
        "updated-remote-peer-urls",
        spec.peerUrl().toString());
    cluster.join(
        joiner,
        cluster.member(0).spec().initialCluster() + "," + spec.name() + "=" + spec.peerUrl());
    Await.until("the promotion", TIMEOUT, () -> client.memberPromote(added).isSuccess());
    awaitLogOnAllMembers("info", "promote member", "promoted-member-id", id);
    client.memberRemove(added).orThrow();
    awaitLogOnAllMembers("info", "removed member", "removed-remote-peer-id", id);
    awaitLog(joiner, "warn", "data-dir used by this member must be removed");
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
    awaitLogOnAllMembers("info", "added a user", "user-name", "root");
    awaitLogOnAllMembers("info", "granted a role to a user", "added-role-name", "root");
    awaitLogOnAllMembers("info", "enabled authentication");
    awaitLogOnAllMembers("info", "disabled authentication");
    awaitLog(0, "warn", "invalid authentication was requested", "user", "root");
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
    awaitLog(leader, "info", "received signal; shutting down");
    awaitLog(leader, "info", "closing etcd server", "name", "m" + leader);
    awaitLog(
        leader, "info", "leadership transfer starting", "local-member-id", MEMBER_IDS.get(leader));
    awaitLog(leader, "info", "closed etcd server|shutdown timed out; .*");
  }
}
