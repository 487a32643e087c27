package io.tidemark.server.service.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.server.request.LeaderLossMonitor;
import io.tidemark.server.request.ReadExecutorSaturationTest;
import io.tidemark.server.request.WriteHandler;
import io.tidemark.server.testing.FakeServerCall;
import io.tidemark.server.testing.ServiceFixture;
import io.tidemark.server.testing.SingleMemberCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Clients hear it when a member can't renew their leases, and go to another one. */
@Timeout(60)
final class KeepAliveFaultTest {
  @TempDir Path data;

  @Test
  void unreadableStoreEndsStreamWithUnavailable() throws Exception {
    Status status = keepAliveWithAuthEnabled(services -> services.storeClosed = true);
    assertEquals(Status.Code.UNAVAILABLE, status.getCode());
    assertEquals(EtcdError.STOPPED.message(), status.getDescription());
  }

  /** It gets as far as the question who may renew. */
  @Test
  void saturatedReadExecutorsDoNotBlockKeepAlive() throws Exception {
    CountDownLatch unblock = new CountDownLatch(1);
    Status status =
        keepAliveWithAuthEnabled(
            services -> {
              ReadExecutorSaturationTest.saturate(services.lanes.shortReads(), unblock);
              ReadExecutorSaturationTest.saturate(services.lanes.scans(), unblock);
            });
    assertEquals(EtcdError.USER_EMPTY.message(), status.getDescription());
  }

  /** How the stream of somebody without a name ends. */
  private Status keepAliveWithAuthEnabled(Consumer<ServiceFixture> fault) throws Exception {
    Duration second = Duration.ofSeconds(1);
    try (SingleMemberCluster server = SingleMemberCluster.start(data, "--bcrypt-cost=4");
        ServiceFixture services = new ServiceFixture(server.member);
        LeaderLossMonitor leaderLossMonitor =
            new LeaderLossMonitor("direct", services.authorizer.requireLeader(), second);
        LeaseService leases =
            new LeaseService(
                new LeaseService.Dependencies(
                    services.authorizer,
                    leaderLossMonitor,
                    services.replica,
                    services.reads(services.lanes.scans()),
                    new WriteHandler(
                        services.replica, services.authorizer, services.responseHeaders),
                    services.lanes,
                    services.responseHeaders),
                services.backendQuota,
                new LeaseGrantFactory(second))) {
      leases.register(services.methodRegistry);
      server.enableAuth();
      fault.accept(services);
      FakeServerCall call =
          services.call(
              LeaseGrpc.getLeaseKeepAliveMethod(),
              LeaseKeepAliveRequest.newBuilder().setID(1).build());
      return call.closed.get();
    }
  }
}
