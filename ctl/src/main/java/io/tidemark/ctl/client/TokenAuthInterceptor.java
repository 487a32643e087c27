package io.tidemark.ctl.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Attaches a user's auth token to every RPC. A token expires after its TTL, and a JWT is also
 * invalidated by any change to users or roles; {@link #refreshToken} then obtains a new one.
 * Thread-safe.
 */
final class TokenAuthInterceptor implements ClientInterceptor {
  static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private final Channel channel;
  private final AuthenticateRequest request;
  private final Duration timeout;
  private volatile String token;

  /** Authenticates over {@code channel}, which must not attach a token itself. Blocks. */
  TokenAuthInterceptor(Channel channel, String user, String password, Duration timeout) {
    this.channel = channel;
    this.request = AuthenticateRequest.newBuilder().setName(user).setPassword(password).build();
    this.timeout = timeout;
    this.token = authenticate();
  }

  private String authenticate() {
    return AuthGrpc.newBlockingStub(channel)
        .withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS)
        .authenticate(request)
        .getToken();
  }

  /** Obtains a new token for subsequent RPCs. */
  void refreshToken() {
    token = authenticate();
  }

  @Override
  public <ReqT, RespT> ClientCall<ReqT, RespT> interceptCall(
      MethodDescriptor<ReqT, RespT> method, CallOptions options, Channel next) {
    return new ForwardingClientCall.SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void start(Listener<RespT> listener, Metadata headers) {
        headers.put(TOKEN, token);
        super.start(listener, headers);
      }
    };
  }
}
