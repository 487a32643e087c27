package io.tidemark.ctl.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * A user's token, sent with each call. It ends by its age, and a signed one with any change of
 * users and roles; then another is needed. Thread-safe.
 */
final class TokenAuthInterceptor implements ClientInterceptor {
  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private final Channel channel;
  private final AuthenticateRequest request;
  private final Duration timeout;
  private volatile String token;

  /** Logs in over a channel that adds no token. */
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

  /** Whether a call was refused for its token, which another one may put right. */
  static boolean isTokenRejected(StatusRuntimeException error) {
    String text = error.getStatus().getDescription();
    return EtcdError.INVALID_AUTH_TOKEN.message().equals(text)
        || EtcdError.AUTH_OLD_REVISION.message().equals(text);
  }

  /** Gets another token, for the calls that begin from now on. */
  void refreshToken() {
    token = authenticate();
  }

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    return new ForwardingClientCall.SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void start(Listener<A> listener, Metadata headers) {
        headers.put(TOKEN, token);
        super.start(listener, headers);
      }
    };
  }
}
