package io.tidemark.server.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.MemberAddRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.RangeRequest;
import io.tidemark.api.etcdserverpb.StatusRequest;
import io.tidemark.api.etcdserverpb.StatusResponse;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.api.healthpb.HealthCheckRequest;
import io.tidemark.api.healthpb.HealthGrpc;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.server.Member;
import io.tidemark.server.testing.SingleMemberCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests which requests a member serves and which it rejects after losing quorum. */
@Timeout(60)
@Tag("slow")
final class NoLeaderTest {
  private static Member member;
  private static ManagedChannel channel;
  private static Channel requiringLeader;
  private static Duration requestTimeout;

  @BeforeAll
  static void start(@TempDir Path data) throws Exception {
    List<MemberConfig> pair = SingleMemberCluster.twoMemberConfigs(data);
    requestTimeout = Duration.ofMillis(5000 + 2L * pair.get(0).raft().electionTimeoutMillis());
    member = Member.start(pair.get(0));
    try (Member other = Member.start(pair.get(1))) {
      member.ready().get();
      other.ready().get();
      other.abort();
    }
    while (member.raft().statusReporter().hadLeaderRecently()) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
    }
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", member.clientPorts().get(0))
            .usePlaintext()
            .build();
    Metadata metadata = new Metadata();
    metadata.put(Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER), "true");
    requiringLeader =
        ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(metadata));
  }

  @AfterAll
  static void stop() {
    channel.shutdownNow();
    member.close();
  }

  private static final PutRequest PUT =
      PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();

  private static void assertNoLeader(Status status) {
    assertEquals(Status.Code.UNAVAILABLE, status.getCode());
    assertEquals(EtcdError.NO_LEADER.message(), status.getDescription());
  }

  @Test
  void requireLeaderCallsAreRejectedImmediately() throws Exception {
    assertNoLeader(
        assertThrows(
                StatusRuntimeException.class,
                () -> KVGrpc.newBlockingStub(requiringLeader).put(PUT))
            .getStatus());
    CompletableFuture<Status> end = new CompletableFuture<>();
    var unused =
        WatchGrpc.newStub(requiringLeader)
            .watch(
                new StreamObserver<WatchResponse>() {
                  @Override
                  public void onNext(WatchResponse response) {}

                  @Override
                  public void onError(Throwable failure) {
                    end.complete(Status.fromThrowable(failure));
                  }

                  @Override
                  public void onCompleted() {
                    end.complete(Status.OK);
                  }
                });
    assertNoLeader(end.get(10, TimeUnit.SECONDS));
  }

  @Test
  void requireLeaderAppliesToEveryServiceAndPrecedesValidation() {
    assertNoLeader(
        assertThrows(
                StatusRuntimeException.class,
                () ->
                    HealthGrpc.newBlockingStub(requiringLeader)
                        .check(HealthCheckRequest.getDefaultInstance()))
            .getStatus());
    MemberAddRequest invalid = MemberAddRequest.newBuilder().addPeerURLs("not a URL").build();
    assertNoLeader(
        assertThrows(
                StatusRuntimeException.class,
                () -> ClusterGrpc.newBlockingStub(requiringLeader).memberAdd(invalid))
            .getStatus());
  }

  @Test
  void requireLeaderAppliesToTheGateway() throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(
                URI.create("http://127.0.0.1:" + member.clientPorts().get(0) + "/v3/kv/put"))
            .header("Grpc-Metadata-hasleader", "true")
            .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"aw==\"}"))
            .build();
    HttpResponse<String> response =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .build()
            .send(request, HttpResponse.BodyHandlers.ofString());
    assertEquals(503, response.statusCode());
    assertEquals(
        "{\"error\":\"etcdserver: no leader\",\"code\":14,\"message\":\"etcdserver: no leader\"}",
        response.body());
  }

  /** The write's outcome is unknown, so it must time out instead of being reported as failed. */
  @Test
  void writeWithoutLeaderTimesOut() {
    long start = System.nanoTime();
    StatusRuntimeException e =
        assertThrows(StatusRuntimeException.class, () -> KVGrpc.newBlockingStub(channel).put(PUT));
    assertEquals(EtcdError.TIMEOUT.message(), e.getStatus().getDescription());
    assertEquals(EtcdError.TIMEOUT.code(), e.getStatus().getCode().value());
    Duration late = Duration.ofNanos(System.nanoTime() - start).minus(requestTimeout);
    assertTrue(!late.isNegative() && late.toSeconds() < 5, late::toString);
  }

  @Test
  void serializableReadsStillSucceed() {
    assertEquals(
        0,
        KVGrpc.newBlockingStub(channel)
            .range(
                RangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("k"))
                    .setSerializable(true)
                    .build())
            .getCount());
    StatusResponse status =
        MaintenanceGrpc.newBlockingStub(channel).status(StatusRequest.getDefaultInstance());
    assertEquals(0, status.getLeader());
    assertEquals(List.of(EtcdError.NO_LEADER.message()), status.getErrorsList());
  }

  @Test
  void memberIsNotHealthy() throws Exception {
    HttpResponse<String> health =
        HttpClient.newHttpClient()
            .send(
                HttpRequest.newBuilder(
                        URI.create("http://127.0.0.1:" + member.clientPorts().get(0) + "/health"))
                    .build(),
                HttpResponse.BodyHandlers.ofString());
    assertEquals(503, health.statusCode());
    assertEquals("{\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}", health.body());
  }
}
