package io.tidemark.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.server.access.LeaderLoss;
import io.tidemark.server.access.Writes;
import io.tidemark.server.lease.LeaseGrants;
import io.tidemark.server.lease.LeaseService;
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
              FullLanesTest.fill(services.lanes.quick(), goesOn);
              FullLanesTest.fill(services.lanes.scans(), goesOn);
            });
    assertEquals(EtcdError.USER_EMPTY.message(), status.getDescription());
  }

  /** How the stream of somebody without a name ends. */
  private Status renewWithPasswords(Consumer<DirectServices> trouble) throws Exception {
    Duration second = Duration.ofSeconds(1);
    try (LoneMember lone = LoneMember.start(data, "--bcrypt-cost=4");
        DirectServices services = new DirectServices(lone.member);
        LeaderLoss leaderLoss = new LeaderLoss("direct", services.guard.gate(), second);
        LeaseService leases =
            new LeaseService(
                new LeaseService.Access(
                    services.guard,
                    leaderLoss,
                    services.replica,
                    services.reads(services.lanes.scans()),
                    new Writes(services.replica, services.guard, services.headers),
                    services.lanes,
                    services.headers),
                services.quota,
                new LeaseGrants(second))) {
      leases.register(services.methods);
      lone.demandPasswords();
      trouble.accept(services);
      DirectCall call =
          services.call(
              LeaseGrpc.getLeaseKeepAliveMethod(),
              LeaseKeepAliveRequest.newBuilder().setID(1).build());
      return call.closed.get();
    }
  }
}
