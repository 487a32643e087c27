package io.tidemark.it.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.AuthRoleGetRequest;
import io.tidemark.api.etcdserverpb.AuthRoleListRequest;
import io.tidemark.api.etcdserverpb.AuthStatusRequest;
import io.tidemark.api.etcdserverpb.AuthStatusResponse;
import io.tidemark.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.tidemark.api.etcdserverpb.AuthUserGetRequest;
import io.tidemark.api.etcdserverpb.AuthUserListRequest;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.CallResult;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.harness.ReplicaStates;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.Product;
import io.tidemark.tools.process.TimeoutScale;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Checks that users, roles and tokens are replicated to all members, and that users and roles
 * survive crashes.
 */
@Tag("security")
class AuthReplicationIT {
  private static final Duration TIMEOUT = TimeoutScale.scale(Duration.ofSeconds(60));

  @RegisterExtension final ClustersExtension clustersExtension = ClustersExtension.perTest();

  private static void setUp(MemberClient client) {
    AuthFixtures.addRole(client, "keys", "k", "l");
    AuthFixtures.addUser(client, "alice", "keys");
    AuthFixtures.addUser(client, "bob");
    AuthFixtures.addUser(client, "root", "root");
    AuthFixtures.enableAuth(client);
  }

  /**
   * Returns a member's auth status, users and roles as text, using linearizable reads of its local
   * state.
   */
  private static String dumpAuthState(MemberClient client) {
    AuthStatusResponse status = client.auth().authStatus(AuthStatusRequest.getDefaultInstance());
    StringBuilder dump =
        new StringBuilder()
            .append(status.getEnabled())
            .append(' ')
            .append(status.getAuthRevision());
    for (String user :
        client.auth().userList(AuthUserListRequest.getDefaultInstance()).getUsersList()) {
      dump.append("\n")
          .append(user)
          .append(' ')
          .append(
              client
                  .auth()
                  .userGet(AuthUserGetRequest.newBuilder().setName(user).build())
                  .getRolesList());
    }
    for (String role :
        client.auth().roleList(AuthRoleListRequest.getDefaultInstance()).getRolesList()) {
      dump.append("\n")
          .append(role)
          .append(' ')
          .append(
              client
                  .auth()
                  .roleGet(AuthRoleGetRequest.newBuilder().setRole(role).build())
                  .getPermList());
    }
    return dump.toString();
  }

  private static void assertAuthStateOnAllMembers(ProcessCluster cluster, String expected) {
    for (MemberClient client : cluster.clients()) {
      client.resetConnectBackoff();
      assertEquals(expected, dumpAuthState(login(client, "root")));
      MemberClient alice = login(client, "alice");
      assertTrue(alice.put("k", "v").isSuccess());
      assertEquals(Status.Code.PERMISSION_DENIED, errorStatus(alice.put("x", "v")).getCode());
      assertEquals(
          "etcdserver: user name is empty", errorStatus(client.put("k", "v")).getDescription());
    }
  }

  /** Logs in, retrying until there is a leader and authentication is enabled. */
  private static MemberClient login(MemberClient client, String user) {
    return Await.value("a login of " + user, TIMEOUT, () -> loginOrNull(client, user));
  }

  private static @Nullable MemberClient loginOrNull(MemberClient client, String user) {
    try {
      return client.login(user, user);
    } catch (StatusRuntimeException e) {
      return null;
    }
  }

  private static Status errorStatus(CallResult<?> callResult) {
    return ((CallResult.Failure<?>) callResult).status();
  }

  @Test
  void usersAndTokensAreValidOnAllMembersAndUsersSurviveRestarts() {
    ProcessCluster cluster =
        clustersExtension.startEmbedded(ClusterSpec.of(3).flags("--bcrypt-cost=4"));
    // Find the leader first, because the Status RPC needs a token once authentication is enabled.
    int leader = cluster.awaitLeader();
    setUp(cluster.client(0));
    String expected = dumpAuthState(cluster.client(0).login("root", "root"));
    assertAuthStateOnAllMembers(cluster, expected);
    assertNewTokenIsValidOnAllMembers(cluster);

    cluster.kill(leader);
    assertEquals(expected, dumpAuthState(login(cluster.client(cluster.otherThan(leader)), "root")));
    cluster.member(leader).start();
    cluster.member(leader).awaitReadyLine(TIMEOUT);
    assertAuthStateOnAllMembers(cluster, expected);

    for (int i = 0; i < 3; i++) {
      cluster.kill(i);
    }
    for (int i = 0; i < 3; i++) {
      cluster.member(i).start();
    }
    for (int i = 0; i < 3; i++) {
      cluster.member(i).awaitReadyLine(TIMEOUT);
    }
    assertAuthStateOnAllMembers(cluster, expected);
  }

  private static void assertNewTokenIsValidOnAllMembers(ProcessCluster cluster) {
    for (int round = 0; round < 20; round++) {
      for (int issuer = 0; issuer < 3; issuer++) {
        String token =
            cluster
                .client(issuer)
                .auth()
                .authenticate(
                    AuthenticateRequest.newBuilder().setName("alice").setPassword("alice").build())
                .getToken();
        for (MemberClient client : cluster.clients()) {
          // The token must be valid even on a member that has not yet applied the Authenticate
          // entry.
          assertTrue(client.withToken(token).getSerializable("k").isSuccess());
          assertTrue(client.withToken(token).put("k", "v").isSuccess());
        }
      }
    }
  }

  /** A stream keeps its token, so a client could create no more watchers if that were forgotten. */
  @Test
  @Tag("long")
  void aSnapshotInvalidatesOnlyTheTokensOfChangedPasswords() {
    assumeTrue(Product.underTest() == Product.TIDEMARK, "peer proxies are not supported with etcd");
    ProcessCluster cluster =
        clustersExtension.start(
            ClusterSpec.of(3)
                .withPeerProxies()
                .flags("--bcrypt-cost=4", "--snapshot-count=20", "--snapshot-catchup-entries=1"));
    int leader = cluster.awaitLeader();
    int follower = cluster.otherThan(leader);
    setUp(cluster.client(leader));
    MemberClient root = login(cluster.client(leader), "root");
    MemberClient alice = login(cluster.client(follower), "alice");
    MemberClient bob = login(cluster.client(follower), "bob");
    assertEquals(Status.Code.PERMISSION_DENIED, errorStatus(bob.get("k")).getCode());
    WatchProbe watch = clustersExtension.register(alice.watch().create("k1", "", 0));
    assertEquals("", watch.awaitCreated(0).getCancelReason());

    cluster.links().isolate(follower);
    var changed =
        root.auth()
            .userChangePassword(
                AuthUserChangePasswordRequest.newBuilder()
                    .setName("bob")
                    .setPassword("new")
                    .build());
    long lastIndex = root.status().orThrow().getRaftIndex();
    // The log is purged in whole segments. Either of the other members may send the snapshot.
    String value = "x".repeat(256 * 1024);
    for (int member : cluster.allBut(follower)) {
      Await.until(
          "a purged log",
          TIMEOUT,
          () ->
              root.put("k", value).isSuccess()
                  && cluster.metrics(member).get("tidemark_raft_log_start_index") > lastIndex);
    }
    cluster.links().heal();

    Await.until("a read with the old token", TIMEOUT, () -> alice.get("k").isSuccess());
    assertEquals("", watch.create("k2", "", 0).awaitCreated(1).getCancelReason());
    assertEquals("UNAUTHENTICATED etcdserver: invalid auth token", bob.get("k").describe());
  }

  /**
   * Checks that all members enable and disable authentication at the same log index. Motivated by
   * etcd issue 14571.
   */
  @Test
  void togglingAuthUnderWritesKeepsMembersConsistent() throws Exception {
    ProcessCluster cluster =
        clustersExtension.startEmbedded(ClusterSpec.of(3).flags("--bcrypt-cost=4"));
    setUp(cluster.client(0));
    AtomicBoolean stopped = new AtomicBoolean();
    AtomicInteger acknowledged = new AtomicInteger();
    AtomicInteger rejected = new AtomicInteger();
    AtomicInteger unknown = new AtomicInteger();
    List<CompletableFuture<Void>> writers = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      MemberClient anonymous = cluster.client(i);
      int number = i;
      writers.add(
          CompletableFuture.runAsync(() -> {
            MemberClient alice = anonymous;
            for (int n = 0; !stopped.get(); n++) {
              CallResult<?> callResult =
                  n % 2 == 0
                      ? anonymous.put("k" + number, "a" + n)
                      : alice.put("k" + number, "u" + n);
              if (callResult.isSuccess()) {
                acknowledged.incrementAndGet();
              } else if (errorStatus(callResult).getCode() == Status.Code.UNAVAILABLE) {
                unknown.incrementAndGet();
              } else {
                rejected.incrementAndGet();
              }
              if (n % 8 == 0) {
                MemberClient again = loginOrNull(anonymous, "alice");
                alice = again == null ? alice : again;
              }
            }
          }));
    }
    for (int round = 0; round < 15; round++) {
      int before = acknowledged.get();
      MemberClient client = cluster.client(round % 3);
      MemberClient root = login(client, "root");
      AuthFixtures.grantReadWrite(root, "keys", "m" + round, "");
      AuthFixtures.disableAuth(root);
      Await.until("writes", TIMEOUT, () -> acknowledged.get() > before + 20);
      int rejectedBefore = rejected.get();
      AuthFixtures.enableAuth(cluster.client((round + 1) % 3));
      Await.until("rejected writes", TIMEOUT, () -> rejected.get() > rejectedBefore + 20);
    }
    stopped.set(true);
    for (CompletableFuture<Void> writer : writers) {
      writer.get(60, TimeUnit.SECONDS);
    }
    MemberClient root = login(cluster.client(0), "root");
    String expected = dumpAuthState(root);
    for (MemberClient client : cluster.clients()) {
      assertEquals(expected, dumpAuthState(client.login("root", "root")));
    }
    AuthFixtures.disableAuth(root);
    ReplicaStates.State state = ReplicaStates.assertConsistent(cluster);
    long minRevision = 1 + acknowledged.get();
    assertTrue(
        state.revision() >= minRevision && state.revision() <= minRevision + unknown.get(),
        () ->
            "exactly the acknowledged writes must be applied: expected revision "
                + minRevision
                + ", got "
                + state.revision());
  }
}
