package io.tidemark.it.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.tidemark.api.etcdserverpb.AuthRoleDeleteRequest;
import io.tidemark.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.tidemark.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.tidemark.api.etcdserverpb.AuthUserDeleteRequest;
import io.tidemark.api.etcdserverpb.AuthUserRevokeRoleRequest;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.v3electionpb.ElectionGrpc;
import io.tidemark.api.v3electionpb.LeaderRequest;
import io.tidemark.api.v3electionpb.LeaderResponse;
import io.tidemark.it.support.ClustersExtension;
import io.tidemark.tools.client.MemberClient;
import io.tidemark.tools.client.WatchProbe;
import io.tidemark.tools.harness.ClusterSpec;
import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.Product;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Checks that an open watch is canceled if and only if its user loses read permission. etcd keeps
 * such a watch open.
 */
@Tag("security")
class WatchPermissionLossIT {
  private static final String DENIED =
      "rpc error: code = PermissionDenied desc = etcdserver: permission denied";

  @RegisterExtension static final ClustersExtension CLUSTERS = ClustersExtension.perClass();
  private static ProcessCluster cluster;
  private static MemberClient anonymous;
  private static MemberClient root;

  @BeforeAll
  static void start() {
    cluster = CLUSTERS.startEmbedded(ClusterSpec.of(1, Product.TIDEMARK).flags("--bcrypt-cost=4"));
    anonymous = cluster.client(0);
    AuthFixtures.addUser(anonymous, "root", "root");
    AuthFixtures.enableAuth(anonymous);
    root = anonymous.login("root", "root");
  }

  /**
   * Creates a user and a role with this name and permission on the prefix {@code name/}, and
   * watches that prefix as the user.
   */
  private static WatchProbe watchAs(String name) {
    AuthFixtures.addRole(root, name, name + "/", name + "0");
    AuthFixtures.addUser(root, name, name);
    return watch(anonymous.login(name, name), name);
  }

  private static WatchProbe watch(MemberClient client, String name) {
    WatchProbe watch = CLUSTERS.register(client.watch().create(name + "/", name + "0", 0));
    assertFalse(watch.awaitCreated(0).getCanceled());
    root.put(name + "/before", "v").orThrow();
    watch.awaitEvents(0, 1);
    return watch;
  }

  private static List<String> keys(WatchProbe watch, long id) {
    return watch.events(id).stream().map(event -> event.getKv().getKey().toStringUtf8()).toList();
  }

  /**
   * Asserts that the watch is canceled without a triggering event, and that it receives no event
   * afterwards.
   */
  private static void assertCanceled(WatchProbe watch, String name) {
    WatchResponse canceled = watch.await("the cancellation", WatchResponse::getCanceled);
    assertEquals(0, canceled.getWatchId());
    assertEquals(DENIED, canceled.getCancelReason());
    root.put(name + "/after", "v").orThrow();
    // a round trip on the stream, to flush any event
    watch.create(name + "/", name + "0", 0).awaitCreated(1);
    assertEquals(List.of(name + "/before"), keys(watch, 0));
  }

  @Test
  void cancelsWatchWhenRoleIsRevoked() {
    WatchProbe watch = watchAs("revoked");
    revokeRole("revoked");
    assertCanceled(watch, "revoked");
  }

  @Test
  void cancelsWatchWhenRoleIsDeleted() {
    WatchProbe watch = watchAs("roleless");
    var unused =
        root.auth().roleDelete(AuthRoleDeleteRequest.newBuilder().setRole("roleless").build());
    assertCanceled(watch, "roleless");
  }

  @Test
  void cancelsWatchWhenUserIsDeleted() {
    WatchProbe watch = watchAs("deleted");
    var unused =
        root.auth().userDelete(AuthUserDeleteRequest.newBuilder().setName("deleted").build());
    assertCanceled(watch, "deleted");
  }

  @Test
  void endsAnonymousStreamWhenAuthIsEnabled() {
    AuthFixtures.disableAuth(root);
    WatchProbe watch = watch(anonymous, "open");
    AuthFixtures.enableAuth(anonymous);
    root = anonymous.login("root", "root");
    root.put("open/after", "v").orThrow();
    assertEquals(Status.Code.UNAVAILABLE, watch.awaitEnd(WatchProbe.DEFAULT_TIMEOUT).getCode());
    assertEquals(List.of("open/before"), keys(watch, 0));
    assertFalse(watch.responses().stream().anyMatch(WatchResponse::getCanceled));
    assertTrue(
        CLUSTERS
            .register(anonymous.watch().create("open/", "open0", 0))
            .awaitCreated(0)
            .getCanceled());
  }

  @Test
  void clientWithAPasswordResumesItsWatchWhenAuthIsEnabled() {
    AuthFixtures.disableAuth(root);
    long first = anonymous.put("resumed", "before").orThrow().getHeader().getRevision();
    try (ExternalCommand.Running watch =
        EtcdBinaries.etcdctl("--endpoints=" + cluster.endpoint(0), "--user=root:root")
            .withArgs("watch", "--rev=" + first, "resumed")
            .start(cluster.directory().resolve("resumed.log"))) {
      watch.output().awaitLine("the first value", "before"::equals, WatchProbe.DEFAULT_TIMEOUT);
      AuthFixtures.enableAuth(anonymous);
      root = anonymous.login("root", "root");
      root.put("resumed", "after").orThrow();
      watch.output().awaitLine("the second value", "after"::equals, WatchProbe.DEFAULT_TIMEOUT);
      // The client logs its failed login as JSON.
      assertEquals(
          List.of("PUT", "resumed", "before", "PUT", "resumed", "after"),
          watch.output().lines().stream().filter(line -> !line.startsWith("{")).toList());
    }
  }

  @Test
  void otherWatchersOfTheStreamContinue() {
    WatchProbe watch = watchAs("partly");
    AuthFixtures.grantReadWrite(root, "partly", "kept/", "kept0");
    assertFalse(watch.create("kept/", "kept0", 0).awaitCreated(1).getCanceled());
    var unused =
        root.auth()
            .roleRevokePermission(
                AuthRoleRevokePermissionRequest.newBuilder()
                    .setRole("partly")
                    .setKey(ByteString.copyFromUtf8("partly/"))
                    .setRangeEnd(ByteString.copyFromUtf8("partly0"))
                    .build());
    root.put("partly/after", "v").orThrow();
    root.put("kept/after", "v").orThrow();

    watch.awaitEvents(1, 1);
    assertEquals(DENIED, watch.await("cancellation", WatchResponse::getCanceled).getCancelReason());
    assertEquals(List.of("partly/before"), keys(watch, 0));
    assertEquals(List.of("kept/after"), keys(watch, 1));
  }

  @Test
  void invalidatedTokenDoesNotEndTheWatch() {
    WatchProbe watch = watchAs("steady");
    var unused =
        root.auth()
            .userChangePassword(
                AuthUserChangePasswordRequest.newBuilder()
                    .setName("steady")
                    .setPassword("other")
                    .build());
    root.put("steady/after", "v").orThrow();
    watch.awaitEvents(0, 2);
    assertEquals(List.of("steady/before", "steady/after"), keys(watch, 0));
  }

  @Test
  void endsElectionObserverWhenRoleIsRevoked() {
    AuthFixtures.addRole(root, "observer", "election/", "election0");
    AuthFixtures.addUser(root, "observer", "observer");
    root.put("election/1", "first").orThrow();
    Metadata token = new Metadata();
    token.put(
        Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
        anonymous
            .auth()
            .authenticate(
                AuthenticateRequest.newBuilder()
                    .setName("observer")
                    .setPassword("observer")
                    .build())
            .getToken());
    Iterator<LeaderResponse> leaders =
        ElectionGrpc.newBlockingStub(anonymous.channel())
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(token))
            .withDeadlineAfter(60, TimeUnit.SECONDS)
            .observe(
                LeaderRequest.newBuilder().setName(ByteString.copyFromUtf8("election")).build());
    assertEquals("first", leaders.next().getKv().getValue().toStringUtf8());
    root.put("election/1", "second").orThrow();
    assertEquals("second", leaders.next().getKv().getValue().toStringUtf8());

    revokeRole("observer");
    root.put("election/1", "third").orThrow();
    assertEquals(
        "etcdserver: permission denied",
        assertThrows(StatusRuntimeException.class, leaders::next).getStatus().getDescription());
  }

  private static void revokeRole(String name) {
    var unused =
        root.auth()
            .userRevokeRole(
                AuthUserRevokeRoleRequest.newBuilder().setName(name).setRole(name).build());
  }
}
