package io.tidemark.clusterconfig.model;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * TLS and authentication settings.
 *
 * @param client TLS settings for client connections
 * @param peer TLS settings for peer connections
 * @param cipherSuites cipher suites by their Go names; empty for the defaults
 * @param tlsMinVersion {@code TLS1.2} or {@code TLS1.3}
 * @param tlsMaxVersion {@code TLS1.2}, {@code TLS1.3}, or empty for the highest supported version
 * @param selfSignedCertValidityYears validity of the certificates generated for auto TLS
 * @param authToken the token type and its options: {@code simple} or {@code jwt,...}
 * @param authTokenTtl lifetime of a simple token
 * @param bcryptCost bcrypt cost factor for password hashes
 * @param rootPassword the password with which authentication is enabled at startup; null to leave
 *     authentication as it is
 */
public record SecurityConfig(
    TlsInfo client,
    TlsInfo peer,
    List<String> cipherSuites,
    String tlsMinVersion,
    String tlsMaxVersion,
    int selfSignedCertValidityYears,
    String authToken,
    Duration authTokenTtl,
    int bcryptCost,
    @Nullable Password rootPassword) {
  public SecurityConfig {
    cipherSuites = List.copyOf(cipherSuites);
  }
}
