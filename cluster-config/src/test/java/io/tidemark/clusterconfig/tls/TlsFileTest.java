package io.tidemark.clusterconfig.tls;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads the fixtures as editors, Windows and secret stores save them. */
final class TlsFileTest {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void readsABundleAndAKeyWithAByteOrderMark(String encoding) throws Exception {
    assertBundle(save(windows("ca.crt") + windows("other-ca.crt"), encoding));
    assertEquals(
        KeyFile.readPrivate(resource("node.key")),
        KeyFile.readPrivate(save(windows("node.key"), encoding)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void aCrlWithAByteOrderMarkStillRevokes(String encoding) throws Exception {
    Set<BigInteger> revoked = CertificateFile.readRevokedSerials(resource("revoked.crl"));
    assertEquals(1, revoked.size());
    for (String before : List.of("", windows("empty.crl"), windows("empty.crl").strip())) {
      Path file = save(before + windows("revoked.crl"), encoding);
      assertEquals(revoked, CertificateFile.readRevokedSerials(file));
    }
  }

  @Test
  void readsACrlInDer() throws Exception {
    Path pem = resource("revoked.crl");
    byte[] der = TlsFile.decode(TlsFile.pemBlocks(pem, "X509 CRL").getFirst());
    assertEquals(
        CertificateFile.readRevokedSerials(pem),
        CertificateFile.readRevokedSerials(Files.write(directory.resolve("der"), der)));
  }

  @Test
  void textBetweenBlocksMayHaveAnyEncoding() throws Exception {
    assertBundle(save("\u00fc" + text("ca.crt") + "# \u00e4" + text("other-ca.crt"), "ISO-8859-1"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"\r\n", "  \n", "\n    ", " ", "", "\\n", "\\r\\n"})
  void lineBreaksMayHaveAnyForm(String lineBreak) throws Exception {
    assertBundle(save((text("ca.crt") + text("other-ca.crt")).replace("\n", lineBreak), "UTF-8"));
  }

  @Test
  void otherFormatsAreRejectedWithARemedy() throws Exception {
    String pem = text("ca.crt");
    for (byte[] contents :
        List.of(
            CertificateFile.read(resource("ca.crt"))[0].getEncoded(),
            Base64.getEncoder().encode(pem.getBytes(StandardCharsets.UTF_8)),
            pem.getBytes(StandardCharsets.UTF_16LE))) {
      Path file = Files.write(directory.resolve("saved"), contents);
      assertEquals(
          "no certificate in "
              + file
              + "; it must be in PEM format, as UTF-8 or as UTF-16 with a byte order mark; convert"
              + " DER with openssl x509 -inform DER, PKCS #7 with openssl pkcs7 -print_certs, and"
              + " Base64 with base64 -d",
          failure(file));
    }
    String damaged = failure(save(pem.replaceFirst("\n.*", ""), "UTF-8"));
    assertTrue(damaged.endsWith("; replace it with an intact copy"), damaged);
  }

  private static String failure(Path file) {
    return String.valueOf(
        assertThrows(CertificateException.class, () -> CertificateFile.read(file)).getMessage());
  }

  private static void assertBundle(Path file) throws Exception {
    X509Certificate[] expected = {
      CertificateFile.read(resource("ca.crt"))[0], CertificateFile.read(resource("other-ca.crt"))[0]
    };
    assertArrayEquals(expected, CertificateFile.read(file));
  }

  private Path save(String text, String encoding) throws IOException {
    return Files.writeString(directory.resolve("saved"), text, Charset.forName(encoding));
  }

  private static String windows(String name) throws IOException {
    return "\uFEFF" + text(name).replace("\n", "\r\n");
  }

  private static String text(String name) throws IOException {
    return Files.readString(resource(name));
  }

  private static Path resource(String name) {
    return Path.of("src/test/resources/tls", name);
  }
}
