package io.tidemark.clusterconfig.tls;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads an unencrypted private key from a PEM file. The JDK accepts only PKCS#8, so the older
 * PKCS#1 (RSA) and SEC1 (EC) formats, which etcd's tools still write, are wrapped in PKCS#8.
 */
public final class PrivateKeyFile {
  private static final Pattern PEM_BLOCK =
      Pattern.compile(
          "-----BEGIN ((?:RSA |EC )?PRIVATE KEY)-----(.*?)-----END \\1-----", Pattern.DOTALL);
  private static final List<String> ALGORITHMS = List.of("RSA", "EC", "EdDSA");

  private static final byte[] VERSION_0 = {Der.INTEGER, 1, 0};
  // rsaEncryption, with its NULL parameter
  private static final byte[] RSA_ALGORITHM_ID = {
    0x06, 9, 0x2a, (byte) 0x86, 0x48, (byte) 0x86, (byte) 0xf7, 0x0d, 1, 1, 1, 0x05, 0
  };
  // id-ecPublicKey; the curve follows
  private static final byte[] EC_ALGORITHM_ID = {
    0x06, 7, 0x2a, (byte) 0x86, 0x48, (byte) 0xce, 0x3d, 2, 1
  };

  private PrivateKeyFile() {}

  /** Reads the first private key in the file. Blocks on file I/O. */
  public static PrivateKey read(Path file) throws IOException, GeneralSecurityException {
    return parse(new String(TlsFile.read(file), StandardCharsets.ISO_8859_1), file.toString());
  }

  static PrivateKey parse(String pem, String source) throws GeneralSecurityException {
    Matcher block = PEM_BLOCK.matcher(pem);
    if (!block.find()) {
      throw new InvalidKeySpecException("no unencrypted private key in " + source);
    }
    PKCS8EncodedKeySpec spec;
    try {
      spec = new PKCS8EncodedKeySpec(toPkcs8(Base64.getMimeDecoder().decode(block.group(2))));
    } catch (IllegalArgumentException e) {
      throw new InvalidKeySpecException(
          "malformed or encrypted private key in " + source + ": " + e.getMessage(), e);
    }
    for (String algorithm : ALGORITHMS) {
      try {
        return KeyFactory.getInstance(algorithm).generatePrivate(spec);
      } catch (InvalidKeySpecException wrongAlgorithm) {
        // Try the next algorithm.
      }
    }
    throw new InvalidKeySpecException("unsupported private key type in " + source);
  }

  /**
   * Converts a key to PKCS#8. As in Go, the PEM label is ignored; the field after the version
   * identifies the format.
   */
  private static byte[] toPkcs8(byte[] key) {
    List<Der> fields = Der.parseOne(key).children();
    return switch (fields.size() < 2 ? Der.SEQUENCE : fields.get(1).tag()) {
      case Der.INTEGER -> wrap(key, RSA_ALGORITHM_ID);
      case Der.OCTET_STRING -> wrap(key, EC_ALGORITHM_ID, curveOid(fields));
      default -> key;
    };
  }

  private static byte[] wrap(byte[] key, byte[]... algorithm) {
    return Der.encode(
        Der.SEQUENCE,
        VERSION_0,
        Der.encode(Der.SEQUENCE, algorithm),
        Der.encode(Der.OCTET_STRING, key));
  }

  /** Extracts the curve OID from ECPrivateKey { version, key, [0] curve, [1] public }. */
  private static byte[] curveOid(List<Der> fields) {
    return fields.stream()
        .filter(field -> field.tag() == Der.FIELD_0)
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("no named curve"))
        .content();
  }
}
