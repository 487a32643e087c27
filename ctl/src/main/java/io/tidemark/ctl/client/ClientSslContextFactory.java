package io.tidemark.ctl.client;

import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.tidemark.clusterconfig.tls.ClientTls;
import io.tidemark.ctl.cli.CommandException;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import javax.net.ssl.SSLContext;

/** Builds the TLS contexts for gRPC and HTTP from the global options. */
final class ClientSslContextFactory {
  private ClientSslContextFactory() {}

  static SslContext forGrpc(GlobalOptions options) {
    return build(options, GrpcSslContexts.forClient());
  }

  static SSLContext forHttp(GlobalOptions options) {
    SslContextBuilder builder = SslContextBuilder.forClient().sslProvider(SslProvider.JDK);
    return ((JdkSslContext) build(options, builder)).context();
  }

  private static SslContext build(GlobalOptions options, SslContextBuilder builder) {
    if (options.cert.isEmpty() != options.key.isEmpty()) {
      throw CommandException.badArguments("--cert and --key must be given together");
    }
    try {
      if (options.insecureSkipTlsVerify) {
        builder.trustManager(InsecureTrustManagerFactory.INSTANCE);
      } else {
        builder.trustManager(
            ClientTls.trustManager(options.caCert.isEmpty() ? null : Path.of(options.caCert)));
      }
      if (!options.cert.isEmpty()) {
        builder.keyManager(ClientTls.keyManager(Path.of(options.cert), Path.of(options.key)));
      }
      return builder.build();
    } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
      throw CommandException.badArguments("failed to load the TLS files: " + e.getMessage());
    }
  }
}
