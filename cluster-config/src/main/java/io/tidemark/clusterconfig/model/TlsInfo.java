package io.tidemark.clusterconfig.model;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * TLS settings for either client or peer connections, like etcd's {@code transport.TLSInfo}.
 * Without a certificate, connections are plaintext.
 *
 * @param certFile server certificate chain, PEM
 * @param keyFile private key of {@code certFile}, PEM
 * @param clientCertFile certificate for outgoing connections; null to use {@code certFile}
 * @param clientKeyFile private key of {@code clientCertFile}
 * @param trustedCaFile CAs that verify the remote side's certificate
 * @param clientCertAuth whether incoming connections must present a certificate
 * @param autoTls whether to generate a self-signed certificate at startup; false if a certificate
 *     is configured
 * @param crlFile certificate revocation list
 * @param allowedCommonNames allowed common names; empty allows all
 * @param allowedHostnames allowed host names; empty allows all
 * @param skipClientSanVerification whether to skip matching the remote address against its
 *     certificate
 * @param localAddress the source address of outgoing connections; null for any
 */
public record TlsInfo(
    @Nullable Path certFile,
    @Nullable Path keyFile,
    @Nullable Path clientCertFile,
    @Nullable Path clientKeyFile,
    @Nullable Path trustedCaFile,
    boolean clientCertAuth,
    boolean autoTls,
    @Nullable Path crlFile,
    List<String> allowedCommonNames,
    List<String> allowedHostnames,
    boolean skipClientSanVerification,
    @Nullable InetAddress localAddress) {
  public TlsInfo {
    allowedCommonNames = List.copyOf(allowedCommonNames);
    allowedHostnames = List.copyOf(allowedHostnames);
  }

  /** Returns whether TLS is enabled, with a configured or a self-signed certificate. */
  public boolean enabled() {
    return certFile != null || keyFile != null || autoTls;
  }

  /** Returns a copy with the given server certificate and key. */
  public TlsInfo withCertificate(Path certificate, Path key) {
    return new TlsInfo(
        certificate,
        key,
        clientCertFile,
        clientKeyFile,
        trustedCaFile,
        clientCertAuth,
        autoTls,
        crlFile,
        allowedCommonNames,
        allowedHostnames,
        skipClientSanVerification,
        localAddress);
  }
}
