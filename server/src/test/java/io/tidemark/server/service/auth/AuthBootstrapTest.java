package io.tidemark.server.service.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.etcdserverpb.AuthDisableRequest;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.MemberListRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.raftcore.fixtures.FreePorts;
import io.tidemark.server.testing.SingleMemberCluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code --root-password}, and that automatic membership changes work with it. */
@Timeout(60)
@Tag("slow")
final class AuthBootstrapTest {
  private static final PutRequest PUT =
      PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();

  @TempDir Path data;

  @Test
  void noRequestIsServedWithoutCredentials() throws Exception {
    try (SingleMemberCluster server =
        SingleMemberCluster.launch(
            SingleMemberCluster.config(data, List.of(), "--root-password=first"))) {
      // The first request arrives before the member is ready.
      assertEquals(
          "INVALID_ARGUMENT: etcdserver: user name is empty",
          assertThrows(
                  StatusRuntimeException.class,
                  () -> KVGrpc.newBlockingStub(server.channel).put(PUT))
              .getMessage());
      assertEquals(
          2, KVGrpc.newBlockingStub(server.asRoot("first")).put(PUT).getHeader().getRevision());
    }
  }

  @Test
  void anotherPasswordTakesEffectOnlyIfAuthenticationIsDisabled() throws Exception {
    SingleMemberCluster.start(data, "--root-password=first").close();
    try (SingleMemberCluster server = SingleMemberCluster.start(data, "--root-password=second")) {
      assertThrows(StatusRuntimeException.class, () -> server.asRoot("second"));
      var unused =
          AuthGrpc.newBlockingStub(server.asRoot("first"))
              .authDisable(AuthDisableRequest.getDefaultInstance());
    }
    try (SingleMemberCluster server = SingleMemberCluster.start(data, "--root-password=second")) {
      assertThrows(StatusRuntimeException.class, () -> server.asRoot("first"));
      assertEquals(
          2, KVGrpc.newBlockingStub(server.asRoot("second")).put(PUT).getHeader().getRevision());
    }
  }

  @Test
  void theLeaderAddsAndPromotesAMemberWhileAuthenticationIsEnabled() throws Exception {
    String[] flags = {"--autopilot", "--root-password=r", "--initial-cluster-state=new"};
    String a = "http://127.0.0.1:" + FreePorts.take();
    String b = "http://127.0.0.1:" + FreePorts.take();
    try (SingleMemberCluster first =
            SingleMemberCluster.start(
                SingleMemberCluster.config("a", a, data.resolve("a"), List.of(), flags));
        SingleMemberCluster second =
            SingleMemberCluster.start(
                SingleMemberCluster.config("b", b, data.resolve("b"), List.of("a=" + a), flags))) {
      while (second.member.raft().admin().isLearner()) {
        var unused = KVGrpc.newBlockingStub(first.asRoot("r")).put(PUT);
      }
      assertEquals(
          2,
          ClusterGrpc.newBlockingStub(second.asRoot("r"))
              .memberList(MemberListRequest.getDefaultInstance())
              .getMembersCount());
    }
  }
}
