package io.tidemark.server.service.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.member.lease.LeaseResult;
import io.tidemark.server.request.AuthenticationResult;
import io.tidemark.server.request.Authenticator;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.ReadExecutorSaturationTest;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.request.StreamTerminator;
import io.tidemark.server.rpc.CallClassifier;
import io.tidemark.server.testing.FakeServerCall;
import io.tidemark.server.testing.ServiceFixture;
import io.tidemark.server.testing.SingleMemberCluster;
import io.tidemark.statemachine.auth.AuthInfo;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies that a member that cannot renew leases fails the stream, so that clients can switch to
 * another member.
 */
@Timeout(60)
@Tag("slow")
final class KeepAliveFaultTest {
  @TempDir Path data;

  private final ClientAccount client = new ClientAccount("client");

  @Test
  void unreadableStoreEndsStreamWithUnavailable() throws Exception {
    Status status = keepAliveWithAuthEnabled(services -> services.storeClosed = true, call -> {});
    assertEquals(Status.Code.UNAVAILABLE, status.getCode());
    assertEquals(EtcdError.STOPPED.message(), status.getDescription());
  }

  /** The permission error proves that the request reached the authorization check. */
  @Test
  void queuesThatOthersHaveFilledDoNotFailKeepAlive() throws Exception {
    CountDownLatch unblock = new CountDownLatch(1);
    CountDownLatch unblockRenewals = new CountDownLatch(1);
    Status status =
        keepAliveWithAuthEnabled(
            services -> {
              ReadExecutorSaturationTest.saturate(services.readExecutors.shortReads(), unblock);
              ReadExecutorSaturationTest.saturate(services.readExecutors.scans(), unblock);
              ReadExecutorSaturationTest.saturate(
                  services.readExecutors.leaseRenewals(), unblockRenewals);
            },
            call -> {
              assertEquals(2, call.requestedMessages.get());
              unblockRenewals.countDown();
            });
    assertEquals(EtcdError.USER_EMPTY.message(), status.getDescription());
    assertEquals(2, client.get(Usage.REQUESTS), "the call and its message");
    assertEquals(0, client.get(Usage.PENDING_RENEWALS));
  }

  @Test
  void clientWithManyPendingRenewalsGetsOnePerStream() throws Exception {
    CountDownLatch unblock = new CountDownLatch(1);
    client.add(Usage.PENDING_RENEWALS, KeepAliveCall.MAX_PENDING_PER_CLIENT);
    Status status =
        keepAliveWithAuthEnabled(
            services ->
                ReadExecutorSaturationTest.saturate(
                    services.readExecutors.leaseRenewals(), unblock),
            call -> {
              assertEquals(1, call.requestedMessages.get());
              unblock.countDown();
            });
    assertEquals(EtcdError.USER_EMPTY.message(), status.getDescription());
  }

  @Test
  void onlyRootRenewsWithoutReadingTheStore() throws Exception {
    try (SingleMemberCluster server = SingleMemberCluster.start(data, "--bcrypt-cost=4");
        ServiceFixture services = new ServiceFixture(server.member)) {
      server.enableAuth();
      services.storeClosed = true;
      assertInstanceOf(LeaseResult.Ttl.class, renewAs("root", server, services));
      assertEquals(new LeaseResult.Failed(EtcdError.STOPPED), renewAs("other", server, services));
    }
  }

  private LeaseResult renewAs(String user, SingleMemberCluster server, ServiceFixture services)
      throws Exception {
    Authenticator tokenIsUser =
        new Authenticator(
            (token, state) -> AuthenticationResult.of(new AuthInfo(token, state.revision())),
            false);
    ServiceContext anonymous = services.newContext();
    ServiceContext context =
        new ServiceContext(
            anonymous.store(),
            anonymous.proposals(),
            new Authorizer(tokenIsUser, services.store.authStore(), server.member.raft().reads()),
            anonymous.validator(),
            anonymous.readExecutors(),
            anonymous.readHandler(),
            anonymous.writeHandler(),
            anonymous.responseHeaders());
    Metadata credentials = new Metadata();
    credentials.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), user);
    return new AuthorizingLeaseRenewer(
            context, server.member.raft().leases().keepAlives(), credentials, Attributes.EMPTY)
        .renew(1, client, new CallScope())
        .get();
  }

  /** Injects the fault and returns the final status of an anonymous keep-alive stream. */
  private Status keepAliveWithAuthEnabled(
      Consumer<ServiceFixture> fault, Consumer<FakeServerCall> afterRequest) throws Exception {
    Duration second = Duration.ofSeconds(1);
    try (SingleMemberCluster server = SingleMemberCluster.start(data, "--bcrypt-cost=4");
        ServiceFixture services = new ServiceFixture(server.member);
        StreamTerminator streamTerminator = new StreamTerminator("direct", () -> true, second);
        LeaseService leases =
            new LeaseService(
                services.newContext(),
                streamTerminator,
                server.member.raft().leases(),
                new LeaseGrantFactory(second))) {
      leases.register(services.methodRegistry);
      services.classifier =
          (headers, attributes, requested) ->
              new CallClassifier.Classification(client, () -> requested);
      server.enableAuth();
      fault.accept(services);
      FakeServerCall call =
          services.call(
              LeaseGrpc.getLeaseKeepAliveMethod(),
              LeaseKeepAliveRequest.newBuilder().setID(1).build());
      afterRequest.accept(call);
      return call.closed.get();
    }
  }
}
