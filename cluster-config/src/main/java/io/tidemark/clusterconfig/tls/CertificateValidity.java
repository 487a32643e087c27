package io.tidemark.clusterconfig.tls;

import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * The validity period of the certificate in a file whose expiry comes next.
 *
 * @param file a certificate chain or a list of CAs, as it was configured
 */
public record CertificateValidity(Path file, Instant notBefore, Instant notAfter) {
  private static final Comparator<X509Certificate> BY_EXPIRY =
      Comparator.comparing(certificate -> certificate.getNotAfter().toInstant());

  /** A chain ends with the first of its certificates that expires. */
  static CertificateValidity ofChain(Path file, List<X509Certificate> chain) {
    return of(file, Collections.min(chain, BY_EXPIRY));
  }

  /** A list of CAs may keep some that have expired. Those count only if no other is left. */
  static CertificateValidity ofCas(Path file, List<X509Certificate> cas, Instant now) {
    return of(
        file,
        cas.stream()
            .filter(ca -> ca.getNotAfter().toInstant().isAfter(now))
            .min(BY_EXPIRY)
            .orElseGet(() -> Collections.max(cas, BY_EXPIRY)));
  }

  private static CertificateValidity of(Path file, X509Certificate certificate) {
    return new CertificateValidity(
        file, certificate.getNotBefore().toInstant(), certificate.getNotAfter().toInstant());
  }
}
