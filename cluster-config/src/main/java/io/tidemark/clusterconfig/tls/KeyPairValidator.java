package io.tidemark.clusterconfig.tls;

import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.SignatureException;

/** Checks that a private key and a public key that were loaded separately form a key pair. */
public final class KeyPairValidator {
  private static final byte[] TEST_MESSAGE = {1};

  private KeyPairValidator() {}

  /** Returns whether a signature made with the private key verifies with the public key. */
  public static boolean matches(PrivateKey privateKey, PublicKey publicKey)
      throws GeneralSecurityException {
    if (!privateKey.getAlgorithm().equals(publicKey.getAlgorithm())) {
      return false;
    }
    Signature signature =
        Signature.getInstance(
            switch (privateKey.getAlgorithm()) {
              case "RSA" -> "SHA256withRSA";
              case "EC" -> "SHA256withECDSA";
              default -> privateKey.getAlgorithm();
            });
    signature.initSign(privateKey);
    signature.update(TEST_MESSAGE);
    byte[] signed = signature.sign();
    signature.initVerify(publicKey);
    signature.update(TEST_MESSAGE);
    try {
      return signature.verify(signed);
    } catch (SignatureException wrongKeySize) {
      return false;
    }
  }
}
