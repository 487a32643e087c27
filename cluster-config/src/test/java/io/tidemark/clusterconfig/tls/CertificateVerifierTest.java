package io.tidemark.clusterconfig.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.clusterconfig.tls.CertificateVerifier.Usage;
import java.io.InputStream;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests the limits on RSA keys, whose fixtures have synthetic moduli and no private keys, and that
 * the PKIX validator is consulted. {@code TlsDifferentialIT} compares the rules with etcd's.
 */
final class CertificateVerifierTest {
  @Test
  void evenAndLargeExponentsAreRejected() throws Exception {
    for (String name : List.of("rsa-even-exponent", "rsa-large-exponent")) {
      assertRejected(
          "unsupported key; use ECDSA, Ed25519, or RSA with at least 1024 bits and an odd exponent"
              + " below 2^31 (subject \"CN=rsa\")",
          read(name));
    }
  }

  @Test
  void oversizedKeyIsRejectedBeforeAPathIsSearched() throws Exception {
    assertRejected("RSA key is larger than 8192 bits", read("node"), read("rsa-8200"));
  }

  /** Go's rules allow a critical CRL distribution point, so only the validator rejects it. */
  @Test
  void pathThatOnlyPkixRejectsIsRejected() throws Exception {
    X509Certificate[] chain = {read("critical-crl-point")};
    CertificateVerifier verifier = new CertificateVerifier(List.of(read("critical-crl-point-ca")));
    String message =
        assertThrows(CertificateException.class, () -> verifier.verify(chain, Usage.CLIENT_AUTH))
            .getMessage();
    assertTrue(
        String.valueOf(message).matches(".*x509: PKIX path validation failed: .*\"CN=leaf\".*"),
        message);
  }

  private static void assertRejected(String reason, X509Certificate... chain) {
    CertificateVerifier verifier = new CertificateVerifier(List.of(chain[0]));
    assertEquals(
        "failed to verify certificate: x509: " + reason,
        assertThrows(CertificateException.class, () -> verifier.verify(chain, Usage.CLIENT_AUTH))
            .getMessage());
  }

  private static X509Certificate read(String name) throws Exception {
    try (InputStream in =
        CertificateVerifierTest.class.getResourceAsStream("/tls/" + name + ".crt")) {
      return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
    }
  }
}
