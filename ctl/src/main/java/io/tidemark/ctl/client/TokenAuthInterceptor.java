package io.tidemark.ctl.client;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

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

  /**
   * Whether an error calls for a new token.
   *
   * @param text a status description, or a watch's cancel reason, which ends with one
   */
  static boolean isTokenRejected(@Nullable String text) {
    return text != null
        && (text.endsWith(EtcdError.INVALID_AUTH_TOKEN.message())
            || text.endsWith(EtcdError.AUTH_OLD_REVISION.message()));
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
