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
import org.bouncycastle.crypto.params.AsymmetricKeyParameter;
import org.bouncycastle.crypto.params.ECPrivateKeyParameters;
import org.bouncycastle.crypto.params.ECPublicKeyParameters;
import org.bouncycastle.crypto.params.Ed25519PrivateKeyParameters;
import org.bouncycastle.crypto.params.RSAKeyParameters;
import org.bouncycastle.crypto.params.RSAPrivateCrtKeyParameters;
import org.bouncycastle.crypto.util.PrivateKeyFactory;
import org.bouncycastle.crypto.util.SubjectPublicKeyInfoFactory;

/**
 * Reads RSA, EC and EdDSA keys from PEM files, for TLS and JWT. Bouncy Castle parses the ASN.1
 * structures and derives public keys; the returned keys are the JDK's. Blocks on file I/O.
 */
public final class KeyFile {
  private static final Map<ASN1ObjectIdentifier, String> ALGORITHMS =
      Map.ofEntries(
          Map.entry(PKCSObjectIdentifiers.rsaEncryption, "RSA"),
          Map.entry(X9ObjectIdentifiers.id_ecPublicKey, "EC"),
          Map.entry(new ASN1ObjectIdentifier("1.3.101.112"), "Ed25519"),
          Map.entry(new ASN1ObjectIdentifier("1.3.101.113"), "Ed448"));

  private static final AlgorithmIdentifier RSA =
      new AlgorithmIdentifier(PKCSObjectIdentifiers.rsaEncryption, DERNull.INSTANCE);

  private KeyFile() {}

  /**
   * Reads the first unencrypted private key in the file, in PKCS#8, PKCS#1 (RSA) or SEC1 (EC)
   * format.
   *
   * @throws InvalidKeySpecException if there is none, or if it is malformed or of another type
   */
  public static PrivateKey readPrivate(Path file) throws IOException, GeneralSecurityException {
    List<String> blocks = TlsFile.pemBlocks(file, "(?!ENCRYPTED)[A-Z0-9 ]*PRIVATE KEY");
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
   * Reads the public key of the first certificate in the file, or else its first public key, in
   * PKIX or PKCS#1 (RSA) format.
   *
   * @throws InvalidKeySpecException if there is neither, or if it is malformed or of another type
   */
  public static PublicKey readPublic(Path file) throws IOException, GeneralSecurityException {
    if (!CertificateFile.pemBlocks(file).isEmpty()) {
      return CertificateFile.read(file)[0].getPublicKey();
    }
    List<String> blocks = TlsFile.pemBlocks(file, "[A-Z0-9 ]*PUBLIC KEY");
    if (blocks.isEmpty()) {
      throw new InvalidKeySpecException(
          "no public key or certificate in " + file + "; it must be in PEM format");
    }
    try {
      ASN1Sequence key = ASN1Sequence.getInstance(TlsFile.decode(blocks.get(0)));
      return toJdkKey(
          key.getObjectAt(0) instanceof ASN1Integer
              ? new SubjectPublicKeyInfo(RSA, key)
              : SubjectPublicKeyInfo.getInstance(key));
    } catch (InvalidKeySpecException | RuntimeException e) {
      throw invalidKey(file, e);
    }
  }

  /** Derives the public key of an RSA, EC or Ed25519 key, for which the JDK has no API. */
  public static PublicKey publicKeyOf(PrivateKey privateKey)
      throws IOException, GeneralSecurityException {
    AsymmetricKeyParameter key = PrivateKeyFactory.createKey(privateKey.getEncoded());
    AsymmetricKeyParameter derived;
    if (key instanceof RSAPrivateCrtKeyParameters rsa) {
      derived = new RSAKeyParameters(false, rsa.getModulus(), rsa.getPublicExponent());
    } else if (key instanceof ECPrivateKeyParameters ec) {
      derived =
          new ECPublicKeyParameters(
              ec.getParameters().getG().multiply(ec.getD()), ec.getParameters());
    } else if (key instanceof Ed25519PrivateKeyParameters ed) {
      derived = ed.generatePublicKey();
    } else {
      throw new InvalidKeySpecException("cannot derive the public key; set pub-key");
    }
    return toJdkKey(SubjectPublicKeyInfoFactory.createSubjectPublicKeyInfo(derived));
  }

  private static PublicKey toJdkKey(SubjectPublicKeyInfo key)
      throws IOException, GeneralSecurityException {
    return keyFactory(key.getAlgorithm()).generatePublic(new X509EncodedKeySpec(key.getEncoded()));
  }

  /**
   * Converts a key to PKCS#8, the only format that the JDK accepts. As in Go, and unlike in Bouncy
   * Castle's {@code PEMParser}, the PEM label is ignored; the field after the version identifies
   * the format.
   */
  private static PrivateKeyInfo toPkcs8(ASN1Sequence key) throws IOException {
    ASN1Encodable field = key.getObjectAt(1);
    if (field instanceof ASN1Integer) {
      return new PrivateKeyInfo(RSA, key);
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
