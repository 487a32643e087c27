package io.tidemark.server.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.MemberAddRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.SnapshotRequest;
import io.tidemark.api.etcdserverpb.SnapshotResponse;
import io.tidemark.api.etcdserverpb.StatusRequest;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.server.EmbeddingOptions;
import io.tidemark.server.Member;
import io.tidemark.server.testing.EmptyRpcs;
import io.tidemark.server.testing.SingleMemberCluster;
import java.net.URI;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that a learner serves only the RPCs that etcd's learners serve, and the console. */
@Timeout(60)
final class LearnerCallFilterTest {
  private static final Set<String> SERVED =
      Set.of(
          "etcdserverpb.Maintenance/Status",
          "etcdserverpb.Maintenance/Snapshot",
          "tidemarkpb.Console/Members",
          "tidemarkpb.Console/Children",
          "tidemarkpb.Console/History",
          "tidemarkpb.Console/Changes",
          "tidemarkpb.Console/Format",
          "tidemarkpb.Console/Usage",
          "tidemarkpb.Console/RevisionTime");

  private static final PutRequest PUT =
      PutRequest.newBuilder()
          .setKey(ByteString.copyFromUtf8("k"))
          .setValue(ByteString.copyFromUtf8("v"))
          .build();

  private static final RangeRequest SERIALIZABLE_RANGE =
      RangeRequest.newBuilder().setKey(PUT.getKey()).setSerializable(true).build();

  private static SingleMemberCluster voter;
  private static Member learner;
  private static ManagedChannel channel;

  @BeforeAll
  static void start(@TempDir Path data) throws Exception {
    MemberConfig first = SingleMemberCluster.config(data.resolve("voter"), List.of());
    voter = SingleMemberCluster.start(first);
    KVGrpc.newBlockingStub(voter.channel).put(PUT);
    MemberConfig second =
        SingleMemberCluster.joiningConfig(
            "learner", data.resolve("learner"), "lone=" + peerUrl(first));
    ClusterGrpc.newBlockingStub(voter.channel)
        .memberAdd(
            MemberAddRequest.newBuilder()
                .addPeerURLs(peerUrl(second).toString())
                .setIsLearner(true)
                .build());
    learner =
        Member.start(
            second, EmbeddingOptions.defaults().withFatalErrorHandler((name, what, cause) -> {}));
    learner.ready().get(30, TimeUnit.SECONDS);
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", learner.clientPorts().get(0))
            .usePlaintext()
            .build();
  }

  private static URI peerUrl(MemberConfig config) {
    return config.urls().advertisePeer().get(0);
  }

  @AfterAll
  static void stop() {
    channel.shutdownNow();
    learner.close();
    voter.close();
  }

  @TestFactory
  Stream<DynamicTest> everyMethodIsServedOrRejected() {
    return EmptyRpcs.methods()
        .map(method ->
            DynamicTest.dynamicTest(
                method.getFullMethodName(), () -> assertServedOrRejected(method)));
  }

  private static void assertServedOrRejected(MethodDescriptor<?, ?> method) throws Exception {
    boolean served = SERVED.contains(method.getFullMethodName());
    Status status =
        EmptyRpcs.callWithEmptyRequest(channel, method, served ? 1 : 20).get(20, TimeUnit.SECONDS);
    boolean rejected =
        status.getCode() == Status.Code.FAILED_PRECONDITION
            && EtcdError.NOT_SUPPORTED_FOR_LEARNER.message().equals(status.getDescription());
    assertEquals(!served, rejected, status::toString);
  }

  @Test
  void servesSerializableReads() {
    var read = KVGrpc.newBlockingStub(channel).range(SERIALIZABLE_RANGE);
    assertEquals(1, read.getCount());
    assertEquals("v", read.getKvs(0).getValue().toStringUtf8());
  }

  @Test
  void statusReportsIsLearner() {
    var status =
        MaintenanceGrpc.newBlockingStub(channel).status(StatusRequest.getDefaultInstance());
    assertTrue(status.getIsLearner());
  }

  @Test
  void servesSnapshot() {
    Iterator<SnapshotResponse> parts =
        MaintenanceGrpc.newBlockingStub(channel).snapshot(SnapshotRequest.getDefaultInstance());
    long bytes = 0;
    SnapshotResponse last = SnapshotResponse.getDefaultInstance();
    while (parts.hasNext()) {
      last = parts.next();
      bytes += last.getBlob().size();
    }
    assertEquals(32, last.getBlob().size()); // the SHA-256 of the preceding chunks
    assertEquals(32, bytes % 512);
  }
}
