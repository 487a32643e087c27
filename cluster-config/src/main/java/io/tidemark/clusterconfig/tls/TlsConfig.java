package io.tidemark.clusterconfig.tls;

import io.tidemark.clusterconfig.model.SecurityConfig;
import io.tidemark.clusterconfig.model.TlsInfo;
import java.security.GeneralSecurityException;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The TLS configuration of one port.
 *
 * @param files the certificates to present and the rules for verifying the remote side
 * @param protocols enabled TLS versions by their JDK names, newest first
 * @param cipherSuites enabled TLS 1.2 cipher suites by their IANA or Go names; empty for Go's
 *     defaults. As in Go, TLS 1.3 suites are not configurable
 * @param maxHandshakeBytes the limit on the bytes that unfinished handshakes have sent to the port
 */
public record TlsConfig(
    TlsInfo files, List<String> protocols, List<String> cipherSuites, long maxHandshakeBytes) {
  private static final Logger LOG = LoggerFactory.getLogger(TlsConfig.class);
  private static final List<String> VERSIONS = List.of("TLSv1.3", "TLSv1.2");
  private static final List<String> TLS_1_3_CIPHER_SUITES =
      List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

  /** The TLS 1.2 cipher suites that Go enables by default. */
  private static final List<String> DEFAULT_CIPHER_SUITES =
      List.of(
          "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
          "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
          "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
          "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256",
          "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA",
          "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA",
          "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA",
          "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA");

  /** The suites that Go enables only if configured: {@code tls.InsecureCipherSuites}. */
  private static final List<String> LEGACY_CIPHER_SUITES =
      List.of(
          "TLS_RSA_WITH_RC4_128_SHA",
          "TLS_RSA_WITH_3DES_EDE_CBC_SHA",
          "TLS_RSA_WITH_AES_128_CBC_SHA",
          "TLS_RSA_WITH_AES_256_CBC_SHA",
          "TLS_RSA_WITH_AES_128_CBC_SHA256",
          "TLS_RSA_WITH_AES_128_GCM_SHA256",
          "TLS_RSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_ECDSA_WITH_RC4_128_SHA",
          "TLS_ECDHE_RSA_WITH_RC4_128_SHA",
          "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA",
          "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256",
          "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256");

  public TlsConfig {
    protocols = List.copyOf(protocols);
    cipherSuites = List.copyOf(cipherSuites);
  }

  /**
   * Combines the client or peer files with the TLS versions and cipher suites that both ports
   * share. The version range must already be validated.
   */
  public static TlsConfig of(TlsInfo files, SecurityConfig security, long maxHandshakeBytes) {
    List<String> protocols = new ArrayList<>();
    for (String version : VERSIONS) {
      String name = version.replace("TLSv", "TLS");
      String maxVersion = security.tlsMaxVersion();
      boolean belowMin = name.compareTo(security.tlsMinVersion()) < 0;
      boolean aboveMax = !maxVersion.isEmpty() && name.compareTo(maxVersion) > 0;
      if (!belowMin && !aboveMax) {
        protocols.add(version);
      }
    }
    return new TlsConfig(files, protocols, security.cipherSuites(), maxHandshakeBytes);
  }

  /**
   * Returns the cipher suites to enable, in order of preference. Logs a warning for each configured
   * suite that Go supports but this JDK has disabled.
   *
   * @throws GeneralSecurityException if a suite is not one of Go's, or if no handshake could
   *     succeed
   */
  public List<String> enabledCipherSuites() throws GeneralSecurityException {
    List<String> supported = supportedCipherSuites();
    List<String> enabled = new ArrayList<>();
    for (String suite : cipherSuites.isEmpty() ? DEFAULT_CIPHER_SUITES : cipherSuites) {
      String ianaName = toIanaName(suite);
      if (Stream.of(TLS_1_3_CIPHER_SUITES, DEFAULT_CIPHER_SUITES, LEGACY_CIPHER_SUITES)
          .noneMatch(known -> known.contains(ianaName))) {
        throw new GeneralSecurityException("unknown cipher suite " + suite);
      }
      if (supported.contains(ianaName)) {
        enabled.add(ianaName);
      } else if (!cipherSuites.isEmpty()) {
        LOG.atWarn()
            .addKeyValue("cipher-suite", suite)
            .log("skipped a cipher suite that this JDK has disabled");
      }
    }
    enabled.removeAll(TLS_1_3_CIPHER_SUITES);
    if (enabled.isEmpty() && !protocols.contains("TLSv1.3")) {
      throw new GeneralSecurityException(
          "this JDK supports none of --cipher-suites for TLS 1.2; add an ECDHE suite with GCM");
    }
    // Go ignores the configured order. HTTP/2 prohibits suites without ECDHE and AEAD (RFC 9113,
    // 9.2.2), so they go last.
    enabled.sort(Comparator.comparing(name -> !name.matches("TLS_ECDHE_.*_(GCM|POLY1305)_.*")));
    return Stream.concat(TLS_1_3_CIPHER_SUITES.stream(), enabled.stream()).distinct().toList();
  }

  /**
   * Converts Go's two legacy ChaCha20 suite names, which lack the hash suffix, to their IANA names.
   */
  private static String toIanaName(String suite) {
    return suite.endsWith("_WITH_CHACHA20_POLY1305") ? suite + "_SHA256" : suite;
  }

  private static List<String> supportedCipherSuites() throws NoSuchAlgorithmException {
    return List.of(SSLContext.getDefault().getSupportedSSLParameters().getCipherSuites());
  }
}
