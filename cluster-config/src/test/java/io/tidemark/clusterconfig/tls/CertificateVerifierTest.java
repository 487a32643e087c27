package io.tidemark.clusterconfig.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.clusterconfig.tls.CertificateVerifier.Usage;
import java.io.InputStream;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the limits on RSA keys. The fixtures have synthetic moduli and no private keys. */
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
