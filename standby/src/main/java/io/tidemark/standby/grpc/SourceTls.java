package io.tidemark.standby.grpc;

import io.tidemark.clusterconfig.model.StandbyConfig;
import io.tidemark.clusterconfig.tls.ClientTls;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/** The certificates with which a standby reaches its source. */
record SourceTls(TrustManager trust, @Nullable KeyManager key) {
  /** Blocks on file I/O. */
  static SourceTls read(StandbyConfig config) throws IOException {
    Path cert = config.certFile();
    Path key = config.keyFile();
    try {
      return new SourceTls(
          ClientTls.pinningTrustManager(config.caFile()),
          cert == null || key == null ? null : ClientTls.keyManager(cert, key));
    } catch (IOException | GeneralSecurityException e) {
      throw new IOException(
          "cannot load the TLS files of the standby: "
              + e.getMessage()
              + "; check --standby-cacert, --standby-cert and --standby-key",
          e);
    }
  }

  SSLSocketFactory forHttp() throws GeneralSecurityException {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(key == null ? null : new KeyManager[] {key}, new TrustManager[] {trust}, null);
    return context.getSocketFactory();
  }
}
