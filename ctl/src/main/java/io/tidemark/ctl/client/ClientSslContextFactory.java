package io.tidemark.ctl.client;

import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.tidemark.ctl.cli.CommandException;
import java.io.File;
import java.io.IOException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;

/** TLS as the global options want it, for calls and for pages. */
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
      } else if (!options.caCert.isEmpty()) {
        builder.trustManager(new File(options.caCert));
      }
      if (!options.cert.isEmpty()) {
        builder.keyManager(
            PemFileReader.readPrivateKey(options.key),
            PemFileReader.readCertificates(options.cert));
      }
      return builder.build();
    } catch (SSLException | IllegalArgumentException e) {
      throw CommandException.badArguments("cannot use the TLS files: " + rootCauseMessage(e));
    } catch (IOException e) {
      throw CommandException.badArguments("cannot read the TLS files: " + e);
    }
  }

  private static String rootCauseMessage(Throwable failure) {
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return String.valueOf(root.getMessage());
  }
}
