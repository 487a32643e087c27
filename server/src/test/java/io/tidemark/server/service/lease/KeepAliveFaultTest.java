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
  void aStoreThatCantBeReadEndsTheStream() throws Exception {
    Status status = renewWithPasswords(services -> services.broken = true);
    assertEquals(Status.Code.UNAVAILABLE, status.getCode());
    assertEquals(EtcdError.STOPPED.message(), status.getDescription());
  }

  /** It gets as far as the question who may renew. */
  @Test
  void readsThatWaitAreNoReason() throws Exception {
    CountDownLatch goesOn = new CountDownLatch(1);
    Status status =
        renewWithPasswords(
            services -> {
              ReadExecutorSaturationTest.fill(services.lanes.quick(), goesOn);
              ReadExecutorSaturationTest.fill(services.lanes.scans(), goesOn);
            });
    assertEquals(EtcdError.USER_EMPTY.message(), status.getDescription());
  }

  /** How the stream of somebody without a name ends. */
  private Status renewWithPasswords(Consumer<ServiceFixture> trouble) throws Exception {
    Duration second = Duration.ofSeconds(1);
    try (SingleMemberCluster lone = SingleMemberCluster.start(data, "--bcrypt-cost=4");
        ServiceFixture services = new ServiceFixture(lone.member);
        LeaderLossMonitor leaderLoss =
            new LeaderLossMonitor("direct", services.guard.gate(), second);
        LeaseService leases =
            new LeaseService(
                new LeaseService.Dependencies(
                    services.guard,
                    leaderLoss,
                    services.replica,
                    services.reads(services.lanes.scans()),
                    new WriteHandler(services.replica, services.guard, services.headers),
                    services.lanes,
                    services.headers),
                services.quota,
                new LeaseGrantFactory(second))) {
      leases.register(services.methods);
      lone.demandPasswords();
      trouble.accept(services);
      FakeServerCall call =
          services.call(
              LeaseGrpc.getLeaseKeepAliveMethod(),
              LeaseKeepAliveRequest.newBuilder().setID(1).build());
      return call.closed.get();
    }
  }
}
