package io.tidemark.tools.bench.client;

import io.grpc.Channel;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthRoleAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;

/**
 * The transport security and user credentials for an endpoint.
 *
 * @param tls whether to use TLS; the server certificate is not verified, because the benchmark
 *     starts the members itself
 * @param user the user to authenticate as, once for all connections to the endpoint; empty for no
 *     authentication
 */
public record BenchCredentials(boolean tls, String user, String password) {
  /** No TLS and no authentication. */
  public static final BenchCredentials PLAINTEXT = new BenchCredentials(false, "", "");

  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private static final String ROOT_ROLE = "root";
  private static final long AUTH_TIMEOUT_SECONDS = 10;

  /** Returns credentials with the same TLS setting and no user. */
  public BenchCredentials withoutUser() {
    return new BenchCredentials(tls, "", "");
  }

  /**
   * Creates the user in a cluster that has no users, grants it the root role and enables
   * authentication. Blocks.
   *
   * @throws BenchException if an RPC fails
   */
  public void enableAuth(BenchEndpoint benchEndpoint) {
    BenchTarget anonymousTarget =
        new BenchTarget(List.of(benchEndpoint.withCredentials(withoutUser())), 1, 1);
    try (BenchChannelPool benchChannelPool = new BenchChannelPool(anonymousTarget)) {
      AuthGrpc.AuthBlockingStub auth =
          AuthGrpc.newBlockingStub(benchChannelPool.channel(0, 0))
              .withDeadlineAfter(AUTH_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      var unused =
          auth.userAdd(AuthUserAddRequest.newBuilder().setName(user).setPassword(password).build());
      var role = auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(ROOT_ROLE).build());
      var grant =
          auth.userGrantRole(
              AuthUserGrantRoleRequest.newBuilder().setUser(user).setRole(ROOT_ROLE).build());
      var enabled = auth.authEnable(AuthEnableRequest.getDefaultInstance());
    } catch (StatusRuntimeException e) {
      throw new BenchException(benchEndpoint + ": " + ClientLoops.formatStatus(e.getStatus()), e);
    }
  }

  /** Configures the channel builder for TLS or plaintext. */
  void configureTransport(NettyChannelBuilder channel) {
    if (!tls) {
      channel.usePlaintext();
      return;
    }
    try {
      channel.sslContext(
          GrpcSslContexts.forClient().trustManager(InsecureTrustManagerFactory.INSTANCE).build());
    } catch (SSLException e) {
      throw new BenchException("failed to configure TLS: " + e.getMessage(), e);
    }
  }

  /**
   * Authenticates over the first channel and returns channels that attach the token to every RPC.
   * Blocks.
   */
  List<Channel> authenticate(List<? extends Channel> channels) {
    if (user.isEmpty()) {
      return List.copyOf(channels);
    }
    AuthenticateRequest request =
        AuthenticateRequest.newBuilder().setName(user).setPassword(password).build();
    Metadata headers = new Metadata();
    headers.put(
        TOKEN,
        AuthGrpc.newBlockingStub(channels.get(0))
            .withDeadlineAfter(AUTH_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .authenticate(request)
            .getToken());
    ClientInterceptor token = MetadataUtils.newAttachHeadersInterceptor(headers);
    return channels.stream().map(channel -> ClientInterceptors.intercept(channel, token)).toList();
  }
}
