package io.tidemark.clusterconfig.tls;

import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.List;
import java.util.Map;
import org.bouncycastle.asn1.ASN1Encodable;
import org.bouncycastle.asn1.ASN1Integer;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.ASN1OctetString;
import org.bouncycastle.asn1.ASN1Sequence;
import org.bouncycastle.asn1.DERNull;
import org.bouncycastle.asn1.pkcs.PKCSObjectIdentifiers;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.sec.ECPrivateKey;
import org.bouncycastle.asn1.x509.AlgorithmIdentifier;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;

/**
 * Reads RSA, EC and EdDSA keys from PEM files, for TLS and JWT. Bouncy Castle only parses the ASN.1
 * structures; the keys are the JDK's. Blocks on file I/O.
 */
public final class KeyFile {
  private static final Map<ASN1ObjectIdentifier, String> ALGORITHMS =
      Map.ofEntries(
          Map.entry(PKCSObjectIdentifiers.rsaEncryption, "RSA"),
          Map.entry(X9ObjectIdentifiers.id_ecPublicKey, "EC"),
          Map.entry(new ASN1ObjectIdentifier("1.3.101.112"), "Ed25519"),
          Map.entry(new ASN1ObjectIdentifier("1.3.101.113"), "Ed448"));

  private KeyFile() {}

  /**
   * Reads the first unencrypted private key in the file, in PKCS#8, PKCS#1 (RSA) or SEC1 (EC)
   * format.
   *
   * @throws InvalidKeySpecException if there is none, or if it is malformed or of another type
   */
  public static PrivateKey readPrivate(Path file) throws IOException, GeneralSecurityException {
    List<String> blocks = TlsFile.pemBlocks(file, "(?:RSA |EC )?PRIVATE KEY");
    if (blocks.isEmpty()) {
      throw new InvalidKeySpecException(
          "no unencrypted private key in " + file + "; convert it to PEM with openssl pkey");
    }
    try {
      PrivateKeyInfo key = toPkcs8(ASN1Sequence.getInstance(TlsFile.decode(blocks.get(0))));
      return keyFactory(key.getPrivateKeyAlgorithm())
          .generatePrivate(new PKCS8EncodedKeySpec(key.getEncoded()));
    } catch (InvalidKeySpecException | RuntimeException e) {
      throw invalidKey(file, e);
    }
  }

  /**
   * Reads the public key of the first certificate in the file, or else its first public key.
   *
   * @throws InvalidKeySpecException if there is neither, or if it is malformed or of another type
   */
  public static PublicKey readPublic(Path file) throws IOException, GeneralSecurityException {
    if (!CertificateFile.pemBlocks(file).isEmpty()) {
      return CertificateFile.read(file)[0].getPublicKey();
    }
    List<String> blocks = TlsFile.pemBlocks(file, "PUBLIC KEY");
    if (blocks.isEmpty()) {
      throw new InvalidKeySpecException(
          "no public key or certificate in " + file + "; it must be in PEM format");
    }
    try {
      byte[] key = TlsFile.decode(blocks.get(0));
      return keyFactory(SubjectPublicKeyInfo.getInstance(key).getAlgorithm())
          .generatePublic(new X509EncodedKeySpec(key));
    } catch (InvalidKeySpecException | RuntimeException e) {
      throw invalidKey(file, e);
    }
  }

  /**
   * Converts a key to PKCS#8, the only format that the JDK accepts. As in Go, and unlike in Bouncy
   * Castle's {@code PEMParser}, the PEM label is ignored; the field after the version identifies
   * the format.
   */
  private static PrivateKeyInfo toPkcs8(ASN1Sequence key) throws IOException {
    ASN1Encodable field = key.getObjectAt(1);
    if (field instanceof ASN1Integer) {
      return new PrivateKeyInfo(
          new AlgorithmIdentifier(PKCSObjectIdentifiers.rsaEncryption, DERNull.INSTANCE), key);
    }
    if (field instanceof ASN1OctetString) {
      ASN1Encodable curve = ECPrivateKey.getInstance(key).getParametersObject();
      return new PrivateKeyInfo(
          new AlgorithmIdentifier(X9ObjectIdentifiers.id_ecPublicKey, curve), key);
    }
    return PrivateKeyInfo.getInstance(key);
  }

  private static KeyFactory keyFactory(AlgorithmIdentifier id) throws GeneralSecurityException {
    String algorithm = ALGORITHMS.get(id.getAlgorithm());
    if (algorithm == null) {
      throw new InvalidKeySpecException("unsupported key type " + id.getAlgorithm());
    }
    return KeyFactory.getInstance(algorithm);
  }

  /** Bouncy Castle reports malformed input with several kinds of unchecked exceptions. */
  private static InvalidKeySpecException invalidKey(Path file, Exception cause) {
    return new InvalidKeySpecException(
        "malformed or unsupported key in "
            + file
            + ": "
            + cause.getMessage()
            + "; use an RSA key, an Ed25519 key or an ECDSA key with a named curve",
        cause);
  }
}
