package io.tidemark.clusterconfig.tls;

import io.tidemark.clusterconfig.model.SecurityConfig;
import io.tidemark.clusterconfig.model.TlsInfo;
import java.security.GeneralSecurityException;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;

/**
 * TLS of one port.
 *
 * @param files what it shows, and what it demands of the other side
 * @param protocols accepted versions in Java's spelling, the best first
 * @param cipherSuites accepted suites of TLS 1.2 in the spelling of the standards, or of etcd's
 *     flag; empty for the platform's choice. As in Go, those of TLS 1.3 are not chosen
 */
public record TlsConfig(TlsInfo files, List<String> protocols, List<String> cipherSuites) {
  private static final List<String> VERSIONS = List.of("TLSv1.3", "TLSv1.2");
  private static final List<String> TLS_1_3_CIPHER_SUITES =
      List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

  public TlsConfig {
    protocols = List.copyOf(protocols);
    cipherSuites = List.copyOf(cipherSuites);
  }

  /** All versions that are still safe, with the platform's suites. */
  public TlsConfig(TlsInfo files) {
    this(files, VERSIONS, List.of());
  }

  /**
   * One side's files under what was chosen for both. Checked before: the least version is no higher
   * than the highest, which may be open.
   */
  public static TlsConfig of(TlsInfo files, SecurityConfig security) {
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
    return new TlsConfig(files, protocols, security.cipherSuites());
  }

  /**
   * What to enable; empty for the platform's choice.
   *
   * @throws GeneralSecurityException naming a suite that isn't known
   */
  public List<String> enabledCipherSuites() throws GeneralSecurityException {
    if (cipherSuites.isEmpty()) {
      return List.of();
    }
    List<String> known = supportedCipherSuites();
    List<String> enabled = new ArrayList<>(TLS_1_3_CIPHER_SUITES);
    for (String suite : cipherSuites) {
      String ianaName = toIanaName(suite);
      if (!known.contains(ianaName)) {
        throw new GeneralSecurityException("unknown cipher suite " + suite);
      }
      enabled.add(ianaName);
    }
    return enabled;
  }

  /** Go named two suites before the standard did, and without their hash. */
  private static String toIanaName(String suite) {
    return suite.endsWith("_WITH_CHACHA20_POLY1305") ? suite + "_SHA256" : suite;
  }

  private static List<String> supportedCipherSuites() throws NoSuchAlgorithmException {
    return List.of(SSLContext.getDefault().getSupportedSSLParameters().getCipherSuites());
  }
}
