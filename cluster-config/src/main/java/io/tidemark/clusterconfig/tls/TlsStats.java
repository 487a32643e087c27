package io.tidemark.clusterconfig.tls;

import java.util.List;

/**
 * The state of TLS on one port, for its metrics.
 *
 * @param certificates one for each file of certificates that is in use
 * @param failedHandshakes the incoming handshakes that have failed with a TLS error since the start
 */
public record TlsStats(List<CertificateValidity> certificates, long failedHandshakes) {
  /** The state of a port without TLS. */
  public static final TlsStats NONE = new TlsStats(List.of(), 0);
}
