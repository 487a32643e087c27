package io.tidemark.server;

import static com.google.common.util.concurrent.Uninterruptibles.sleepUninterruptibly;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.stub.ClientCalls;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.healthpb.HealthCheckRequest;
import io.tidemark.api.healthpb.HealthGrpc;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.server.testing.SingleMemberCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a closing member completes the requests that it has accepted. */
@Timeout(60)
@Tag("slow")
final class GracefulCloseTest {
  @Test
  void acceptedKeepAliveSucceeds(@TempDir Path data) throws Exception {
    try (SingleMemberCluster server = SingleMemberCluster.start(data)) {
      var leases = LeaseGrpc.newBlockingStub(server.channel);
      var granted = leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(60).build());
      Failpoint.BEFORE_LEADER_APPEND.enableOnce(() -> sleepUninterruptibly(Duration.ofMillis(150)));
      var call = server.channel.newCall(LeaseGrpc.getLeaseKeepAliveMethod(), CallOptions.DEFAULT);
      var response =
          ClientCalls.futureUnaryCall(call, LeaseKeepAliveRequest.newBuilder().setID(7).build());
      // A later call on the same connection shows that the request has arrived.
      var health =
          HealthGrpc.newBlockingStub(server.channel).check(HealthCheckRequest.getDefaultInstance());

      server.member.close();

      assertEquals(60, response.get(30, TimeUnit.SECONDS).getTTL());
    }
  }

  @Test
  void acceptedWriteSucceeds(@TempDir Path data) throws Exception {
    try (SingleMemberCluster server = SingleMemberCluster.start(data)) {
      PutRequest put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
      var unused = KVGrpc.newBlockingStub(server.channel).put(put);
      Failpoint.BEFORE_LEADER_APPEND.enableOnce(() -> sleepUninterruptibly(Duration.ofMillis(150)));
      var response = KVGrpc.newFutureStub(server.channel).put(put);
      while (!response.isDone() && server.member.raft().proposerStats().commands() == 0) {
        Thread.onSpinWait();
      }

      server.member.close();

      assertEquals(3, response.get(30, TimeUnit.SECONDS).getHeader().getRevision());
    }
  }
}
