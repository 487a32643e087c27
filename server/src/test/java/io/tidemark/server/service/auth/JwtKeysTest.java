package io.tidemark.server.service.auth;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSObject;
import com.nimbusds.jose.Payload;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** Tests the algorithms and key encodings that etcd accepts, with files that OpenSSL writes. */
@Tag("openssl")
final class JwtKeysTest {
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "RS256 RS384 RS512 PS256 PS384 PS512, RSA -pkeyopt rsa_keygen_bits:2048",
    "RS256 RS384 RS512 PS256 PS384, RSA -pkeyopt rsa_keygen_bits:1024",
    "ES256, EC -pkeyopt ec_paramgen_curve:P-256",
    "ES384, EC -pkeyopt ec_paramgen_curve:P-384",
    "ES512, EC -pkeyopt ec_paramgen_curve:P-521",
    "EdDSA, ED25519"
  })
  void everyEncodingOfAPairSignsAndVerifies(String methods, String type) throws Exception {
    shell(
        "openssl genpkey -out pkcs8 -algorithm %s && openssl pkey -in pkcs8 -pubout -out pkix"
                .formatted(type)
            + " && openssl req -x509 -key pkcs8 -subj /CN=jwt -out certificate"
            + " && sed 's/PUBLIC KEY/EC PUBLIC KEY/' pkix >mislabeled");
    List<String> privateKeys = new ArrayList<>(List.of("pkcs8"));
    List<String> publicKeys = new ArrayList<>(List.of("pkix", "certificate", "mislabeled"));
    if (!type.equals("ED25519")) {
      shell("openssl pkey -in pkcs8 -traditional -out pkcs1-or-sec1");
      privateKeys.add("pkcs1-or-sec1");
    }
    if (type.startsWith("RSA")) {
      shell("openssl rsa -in pkcs8 -RSAPublicKey_out -out pkcs1");
      publicKeys.add("pkcs1");
    }
    for (String method : methods.split(" ", -1)) {
      for (String privateKey : privateKeys) {
        JwtKeys alone = read(method, "priv-key=@" + privateKey);
        String token = sign(method, alone).serialize();
        assertTrue(JWSObject.parse(token).verify(requireNonNull(alone.verifier())), privateKey);
        for (String publicKey : publicKeys) {
          JwtKeys verifying = read(method, "pub-key=@" + publicKey);
          assertTrue(
              JWSObject.parse(token).verify(requireNonNull(verifying.verifier())), publicKey);
        }
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "256, 1",
    "512, 31",
    "256, 32",
    "384, 32",
    "512, 32",
    "512, 45",
    "256, 65",
    "512, 200"
  })
  void anHmacSecretMayBeShorterThanTheHash(int hashBits, int secretBytes) throws Exception {
    Path secret = Files.writeString(directory.resolve("secret"), "s".repeat(secretBytes));
    JwtKeys keys = read("HS" + hashBits, "priv-key=@secret");
    JWSObject token = sign("HS" + hashBits, keys);
    Mac mac = Mac.getInstance("HmacSHA" + hashBits);
    mac.init(new SecretKeySpec(Files.readAllBytes(secret), mac.getAlgorithm()));
    assertArrayEquals(mac.doFinal(token.getSigningInput()), token.getSignature().decode());
    assertTrue(token.verify(requireNonNull(keys.verifier())));
  }

  @Test
  void anEmptyHmacSecretIsRejected() throws IOException {
    Files.createFile(directory.resolve("secret"));
    assertEquals(
        "--auth-token: invalid key: the HMAC secret is empty",
        assertThrows(IOException.class, () -> read("HS256", "priv-key=@secret")).getMessage());
  }

  /** The warning ends with a command or an option. */
  @ParameterizedTest
  @CsvSource({
    "RS256, openssl genrsa 512, the RSA key is too short for RS256; create one with `openssl genrsa 2048`",
    "PS512, openssl genrsa 1024, the RSA key is too short for PS512; create one with `openssl genrsa 2048`",
    "ES256, openssl ecparam -name secp384r1 -genkey, the key is on another curve; set sign-method=ES384"
  })
  void anUnusableKeyIsLoggedWithARemedy(String method, String command, String error)
      throws Exception {
    shell(command + " >key");
    Logger logger = (Logger) LoggerFactory.getLogger(JwtKeys.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    try {
      assertEquals(new JwtKeys(null, null), read(method, "priv-key=@key"));
    } finally {
      logger.detachAppender(log);
    }
    assertEquals(
        List.of("--auth-token: every login will fail, because " + error),
        log.list.stream().map(ILoggingEvent::getFormattedMessage).toList());
    String corrected = method;
    if (error.endsWith("`")) {
      shell(error.split("`", -1)[1] + " >key");
    } else {
      corrected = error.substring(error.indexOf('=') + 1);
    }
    JwtKeys keys = read(corrected, "priv-key=@key");
    assertTrue(sign(corrected, keys).verify(requireNonNull(keys.verifier())));
  }

  private JwtKeys read(String method, String key) throws IOException {
    return JwtKeys.read(
        JwtOptions.parse("jwt,sign-method=" + method + "," + key.replace("@", directory + "/")));
  }

  private static JWSObject sign(String method, JwtKeys keys) throws Exception {
    JWSObject token = new JWSObject(new JWSHeader(JWSAlgorithm.parse(method)), new Payload("{}"));
    token.sign(requireNonNull(keys.signer()));
    return token;
  }

  private void shell(String command) throws Exception {
    ProcessBuilder shell = new ProcessBuilder("sh", "-c", command).directory(directory.toFile());
    assertEquals(0, shell.start().waitFor(), command);
  }
}
