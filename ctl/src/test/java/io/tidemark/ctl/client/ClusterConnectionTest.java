package io.tidemark.ctl.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import io.tidemark.api.etcdserverpb.AuthenticateResponse;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Uses a fake server that issues the tokens 1, 2, ... and accepts only the one that the test
 * selects.
 */
class ClusterConnectionTest {
  private final GlobalOptions options = new GlobalOptions();
  private final FakeAuthService authService = new FakeAuthService();
  private Server server = NettyServerBuilder.forPort(0).build();

  @BeforeEach
  void start() throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .directExecutor()
            .addService(authService)
            .addService(ServerInterceptors.intercept(new FakeLeaseService(), authService))
            .build()
            .start();
    options.user = "root:secret";
  }

  @AfterEach
  void stop() {
    server.shutdownNow();
  }

  private ClusterConnection open() {
    return ClusterConnection.open(
        options, ClientEndpoint.parseAll("127.0.0.1:" + server.getPort()));
  }

  @ParameterizedTest
  @EnumSource(names = {"INVALID_AUTH_TOKEN", "AUTH_OLD_REVISION"})
  void keepAliveRefreshesRejectedToken(EtcdError rejection) {
    authService.rejection = rejection;
    try (ClusterConnection clusterConnection = open()) {
      assertEquals(60, LeaseKeepAliveClient.keepAliveOnce(clusterConnection, 7).getTTL());
      authService.validToken = 2;
      assertEquals(60, LeaseKeepAliveClient.keepAliveOnce(clusterConnection, 7).getTTL());
      assertEquals(60, LeaseKeepAliveClient.keepAliveOnce(clusterConnection, 7).getTTL());
      assertEquals(2, authService.issuedCount);
    }
  }

  @Test
  void permissionDeniedDoesNotRefreshToken() {
    authService.rejection = EtcdError.PERMISSION_DENIED;
    authService.validToken = 2;
    try (ClusterConnection clusterConnection = open()) {
      StatusRuntimeException error =
          assertThrows(
              StatusRuntimeException.class,
              () -> LeaseKeepAliveClient.keepAliveOnce(clusterConnection, 7));
      assertEquals(EtcdError.PERMISSION_DENIED.message(), error.getStatus().getDescription());
      assertEquals(1, authService.issuedCount);
    }
  }

  @Test
  void retriesWhileMemberIsDownUntilShouldRetryIsFalse() throws InterruptedException {
    try (ClusterConnection clusterConnection = open()) {
      server.shutdownNow().awaitTermination();
      AtomicInteger failures = new AtomicInteger();
      assertThrows(
          StatusRuntimeException.class,
          () ->
              clusterConnection.callWithRetry(
                  () -> failures.incrementAndGet() < 2,
                  () -> LeaseKeepAliveClient.keepAliveOnce(clusterConnection, 7)));
      assertEquals(2, failures.get());
    }
  }

  private static final class FakeAuthService extends AuthGrpc.AuthImplBase
      implements ServerInterceptor {
    private static final Metadata.Key<String> TOKEN =
        Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    private volatile EtcdError rejection = EtcdError.INVALID_AUTH_TOKEN;
    private volatile int issuedCount;
    private volatile int validToken = 1;

    @Override
    public void authenticate(
        AuthenticateRequest request, StreamObserver<AuthenticateResponse> observer) {
      assertEquals(List.of("root", "secret"), List.of(request.getName(), request.getPassword()));
      int next = issuedCount + 1;
      issuedCount = next;
      observer.onNext(AuthenticateResponse.newBuilder().setToken("" + next).build());
      observer.onCompleted();
    }

    @Override
    public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
        ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
      if (String.valueOf(validToken).equals(headers.get(TOKEN))) {
        return next.startCall(call, headers);
      }
      Status status = Status.fromCodeValue(rejection.code()).withDescription(rejection.message());
      call.close(status, new Metadata());
      return new ServerCall.Listener<>() {};
    }
  }

  private static final class FakeLeaseService extends LeaseGrpc.LeaseImplBase {
    @Override
    public StreamObserver<LeaseKeepAliveRequest> leaseKeepAlive(
        StreamObserver<LeaseKeepAliveResponse> observer) {
      return new StreamObserver<>() {
        @Override
        public void onNext(LeaseKeepAliveRequest request) {
          observer.onNext(LeaseKeepAliveResponse.newBuilder().setTTL(60).build());
        }

        @Override
        public void onError(Throwable failure) {
          // The client cancels the stream after the first response.
        }

        @Override
        public void onCompleted() {
          observer.onCompleted();
        }
      };
    }
  }
}
