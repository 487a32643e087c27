package io.tidemark.clusterconfig.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.util.Arrays;
import java.util.Base64;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PrivateKeyFileTest {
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
    assertEquals(pair.getPrivate(), PrivateKeyFile.read(pem("PRIVATE KEY", pkcs8)));
    assertEquals(pair.getPrivate(), PrivateKeyFile.read(pem("RSA PRIVATE KEY", pkcs1)));
  }

  @Test
  void readsEllipticCurveKeys() throws IOException, GeneralSecurityException {
    KeyPair pair = KeyPairGenerator.getInstance("EC").generateKeyPair();
    assertEquals(
        pair.getPrivate(), PrivateKeyFile.read(pem("PRIVATE KEY", pair.getPrivate().getEncoded())));
  }
}
