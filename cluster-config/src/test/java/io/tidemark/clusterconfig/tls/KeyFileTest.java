package io.tidemark.clusterconfig.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.CertificateException;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.InvalidKeySpecException;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeyFileTest {
  @TempDir Path directory;

  private Path pem(String label, byte[] der) throws IOException {
    String text =
        "-----BEGIN "
            + label
            + "-----\n"
            + Base64.getMimeEncoder().encodeToString(der)
            + "\n-----END "
            + label
            + "-----\n";
    return Files.writeString(directory.resolve("key.pem"), text);
  }

  @Test
  void readsPkcs8AndPkcs1() throws IOException, GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(2048);
    KeyPair pair = generator.generateKeyPair();
    byte[] pkcs8 = pair.getPrivate().getEncoded();
    // A 2048-bit PKCS#8 key is a 26-byte header followed by the PKCS#1 encoding.
    byte[] pkcs1 = Arrays.copyOfRange(pkcs8, 26, pkcs8.length);
    assertEquals(pair.getPrivate(), KeyFile.readPrivate(pem("PRIVATE KEY", pkcs8)));
    assertEquals(pair.getPrivate(), KeyFile.readPrivate(pem("RSA PRIVATE KEY", pkcs1)));
  }

  @Test
  void readsEllipticCurveKeys() throws IOException, GeneralSecurityException {
    KeyPair pair = KeyPairGenerator.getInstance("EC").generateKeyPair();
    assertEquals(
        pair.getPrivate(), KeyFile.readPrivate(pem("PRIVATE KEY", pair.getPrivate().getEncoded())));
  }

  @Test
  void ignoresTheLabelOfAPrivateKey() throws Exception {
    ECPrivateKey key =
        (ECPrivateKey) KeyPairGenerator.getInstance("EC").generateKeyPair().getPrivate();
    for (String label : List.of("PRIVATE KEY", "EC PRIVATE KEY", "RSA PRIVATE KEY")) {
      assertEquals(key, KeyFile.readPrivate(pem(label, key.getEncoded())));
      ECPrivateKey sec1 = (ECPrivateKey) KeyFile.readPrivate(pem(label, sec1(key)));
      assertEquals(key.getS(), sec1.getS());
    }
  }

  private static byte[] sec1(ECPrivateKey key) throws IOException {
    PrivateKeyInfo pkcs8 = PrivateKeyInfo.getInstance(key.getEncoded());
    return new org.bouncycastle.asn1.sec.ECPrivateKey(
            key.getParams().getOrder().bitLength(),
            key.getS(),
            pkcs8.getPrivateKeyAlgorithm().getParameters())
        .getEncoded();
  }

  @ParameterizedTest
  @ValueSource(strings = {"EC", "Ed25519", "Ed448"})
  void readsBothKeysOfAPairAfterADamagedBlock(String algorithm) throws Exception {
    KeyPair pair = KeyPairGenerator.getInstance(algorithm).generateKeyPair();
    String text =
        "-----BEGIN CERTIFICATE-----\ntruncated\n"
            + Files.readString(pem("PUBLIC KEY", pair.getPublic().getEncoded()))
            + Files.readString(pem("PRIVATE KEY", pair.getPrivate().getEncoded()));
    Path file = Files.writeString(directory.resolve("pair.pem"), text);
    assertEquals(pair.getPrivate(), KeyFile.readPrivate(file));
    assertEquals(pair.getPublic(), KeyFile.readPublic(file));
  }

  @Test
  void readsThePublicKeyOfACertificate() throws Exception {
    Path file = Path.of(KeyFileTest.class.getResource("/tls/node.crt").toURI());
    assertEquals(CertificateFile.read(file)[0].getPublicKey(), KeyFile.readPublic(file));
  }

  @Test
  void errorsNameTheFileTheCauseAndTheRemedy() throws Exception {
    Path file = pem("ENCRYPTED PRIVATE KEY", new byte[9]);
    assertEquals(
        "no unencrypted private key in " + file + "; convert it to PEM with openssl pkey",
        failure(() -> KeyFile.readPrivate(file)));
    assertEquals(
        "no public key or certificate in " + file + "; it must be in PEM format",
        failure(() -> KeyFile.readPublic(file)));
    byte[] x25519 =
        KeyPairGenerator.getInstance("X25519").generateKeyPair().getPrivate().getEncoded();
    assertEquals(
        "malformed or unsupported key in "
            + file
            + ": unsupported key type 1.3.101.110; use an RSA key, an Ed25519 key or an ECDSA key"
            + " with a named curve",
        failure(() -> KeyFile.readPrivate(pem("PRIVATE KEY", x25519))));
  }

  @Test
  @Tag("openssl")
  void theRemediesForEncryptedKeysAndUnnamedCertificatesWork() throws Exception {
    Path key = directory.resolve("key");
    Path certificate = directory.resolve("certificate");
    for (String format : List.of("", "-traditional", "-outform DER")) {
      String encryption = format.contains("DER") ? "" : " -aes128 -passout pass:secret";
      shell(
          "openssl ecparam -name prime256v1 -genkey | openssl pkey -out bad "
              + format
              + encryption);
      assertTrue(
          failure(() -> KeyFile.readPrivate(directory.resolve("bad"))).endsWith("openssl pkey"));
      shell("openssl pkey -in bad -passin pass:secret -out key");
      assertEquals("EC", KeyFile.readPrivate(key).getAlgorithm());
    }

    String issue = "openssl req -x509 -key key -out certificate -subj ";
    shell(issue + "/");
    assertEquals(
        "malformed certificate in "
            + certificate
            + ": Empty issuer DN not allowed in X509Certificates; issue it again with a subject such"
            + " as /CN=NAME, from a CA that has one too",
        assertThrows(CertificateException.class, () -> CertificateFile.read(certificate))
            .getMessage());
    shell(issue + "/CN=NAME");
    assertEquals(KeyFile.publicKeyOf(KeyFile.readPrivate(key)), KeyFile.readPublic(certificate));
  }

  private void shell(String command) throws Exception {
    ProcessBuilder shell = new ProcessBuilder("sh", "-c", command).directory(directory.toFile());
    assertEquals(0, shell.start().waitFor(), command);
  }

  @Test
  void malformedKeysFailWithACheckedException() throws Exception {
    byte[] emptySequence = {0x30, 0};
    byte[] sec1WithoutCurve = {0x30, 6, 2, 1, 1, 4, 1, 1};
    byte[] pkcs1WithoutExponents = {0x30, 6, 2, 1, 0, 2, 1, 1};
    for (byte[] key :
        List.of(new byte[0], new byte[9], emptySequence, sec1WithoutCurve, pkcs1WithoutExponents)) {
      failure(() -> KeyFile.readPrivate(pem("PRIVATE KEY", key)));
      failure(() -> KeyFile.readPublic(pem("PUBLIC KEY", key)));
    }
  }

  private static String failure(Executable read) {
    return String.valueOf(assertThrows(InvalidKeySpecException.class, read).getMessage());
  }
}
