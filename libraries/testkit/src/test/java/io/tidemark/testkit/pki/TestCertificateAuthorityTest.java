package io.tidemark.testkit.pki;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the certificates against OpenSSL's strict checks of RFC 5280, which Python enables. */
@Tag("openssl")
@Timeout(60)
final class TestCertificateAuthorityTest {
  @ParameterizedTest
  @ValueSource(strings = {"sslserver", "sslclient"})
  void passesStrictVerification(String purpose, @TempDir Path directory) throws Exception {
    TestCertificateAuthority ca = new TestCertificateAuthority(directory, "test-ca");
    String certificate = ca.issue("member").certificate().toString();

    Process openssl =
        new ProcessBuilder(
                "openssl",
                "verify",
                "-x509_strict",
                "-purpose",
                purpose,
                "-CAfile",
                ca.certificate().toString(),
                certificate)
            .redirectErrorStream(true)
            .start();

    assertEquals(
        certificate + ": OK\n", new String(openssl.getInputStream().readAllBytes(), UTF_8));
    assertEquals(0, openssl.waitFor());
  }
}
