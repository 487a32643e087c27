package io.tidemark.server.service.auth;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.ECDSAVerifier;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.crypto.MACVerifier;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.crypto.RSASSAVerifier;
import io.tidemark.clusterconfig.tls.KeyFile;
import io.tidemark.clusterconfig.tls.KeyPairValidator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.EdECPrivateKey;
import java.security.interfaces.EdECPublicKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.interfaces.RSAPrivateKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.RSAPublicKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * The signing and verification keys for JWTs. Each algorithm accepts only its own key type, which
 * prevents algorithm confusion attacks.
 *
 * @param signer null if this member only verifies tokens
 */
record JwtKeys(@Nullable JWSSigner signer, JWSVerifier verifier) {
  static boolean isSupported(JWSAlgorithm algorithm) {
    return JWSAlgorithm.Family.HMAC_SHA.contains(algorithm)
        || JWSAlgorithm.Family.RSA.contains(algorithm)
        || isEc(algorithm)
        || algorithm.equals(JWSAlgorithm.EdDSA);
  }

  /** Loads the key files. Blocks on file I/O. */
  static JwtKeys read(JwtOptions options) throws IOException {
    try {
      return JWSAlgorithm.Family.HMAC_SHA.contains(options.algorithm())
          ? fromSecret(options)
          : fromKeyPair(options);
    } catch (GeneralSecurityException | JOSEException e) {
      throw new IOException("--auth-token: invalid key: " + e.getMessage(), e);
    }
  }

  private static JwtKeys fromSecret(JwtOptions options) throws IOException, JOSEException {
    Path file = options.privateKey() == null ? options.publicKey() : options.privateKey();
    if (file == null) {
      throw new IOException("--auth-token: no file with the HMAC secret; set priv-key");
    }
    byte[] secret = Files.readAllBytes(file);
    return new JwtKeys(new MACSigner(secret), new MACVerifier(secret));
  }

  private static JwtKeys fromKeyPair(JwtOptions options)
      throws IOException, GeneralSecurityException, JOSEException {
    Path file = options.privateKey();
    PrivateKey privateKey = file == null ? null : KeyFile.readPrivate(file);
    PublicKey publicKey = publicKey(options, privateKey);
    JWSAlgorithm algorithm = options.algorithm();
    if (publicKey instanceof RSAPublicKey rsa && JWSAlgorithm.Family.RSA.contains(algorithm)) {
      JWSSigner signer = privateKey instanceof RSAPrivateKey key ? new RSASSASigner(key) : null;
      return requireMatching(new JwtKeys(signer, new RSASSAVerifier(rsa)), privateKey, publicKey);
    }
    if (publicKey instanceof ECPublicKey ec && isEc(algorithm)) {
      JWSSigner signer = privateKey instanceof ECPrivateKey key ? new ECDSASigner(key) : null;
      return requireMatching(new JwtKeys(signer, new ECDSAVerifier(ec)), privateKey, publicKey);
    }
    if (publicKey instanceof EdECPublicKey ed && algorithm.equals(JWSAlgorithm.EdDSA)) {
      JWSSigner signer = privateKey instanceof EdECPrivateKey key ? new EdDsa.Signer(key) : null;
      return requireMatching(new JwtKeys(signer, new EdDsa.Verifier(ed)), privateKey, publicKey);
    }
    throw new InvalidKeySpecException("key type does not match sign-method " + algorithm);
  }

  private static JwtKeys requireMatching(
      JwtKeys keys, @Nullable PrivateKey privateKey, PublicKey publicKey)
      throws GeneralSecurityException {
    if (privateKey != null && keys.signer() == null) {
      throw new InvalidKeySpecException("private key and public key are of different types");
    }
    // With mismatched keys, every issued token would be rejected, including the token needed to
    // disable authentication.
    if (privateKey != null && !KeyPairValidator.matches(privateKey, publicKey)) {
      throw new InvalidKeySpecException("private key does not match public key");
    }
    return keys;
  }

  private static boolean isEc(JWSAlgorithm algorithm) {
    return algorithm.equals(JWSAlgorithm.ES256)
        || algorithm.equals(JWSAlgorithm.ES384)
        || algorithm.equals(JWSAlgorithm.ES512);
  }

  private static PublicKey publicKey(JwtOptions options, @Nullable PrivateKey privateKey)
      throws IOException, GeneralSecurityException {
    if (options.publicKey() != null) {
      return KeyFile.readPublic(options.publicKey());
    }
    if (privateKey instanceof RSAPrivateCrtKey rsa) {
      return KeyFactory.getInstance("RSA")
          .generatePublic(new RSAPublicKeySpec(rsa.getModulus(), rsa.getPublicExponent()));
    }
    throw new InvalidKeySpecException("sign-method " + options.algorithm() + " requires pub-key");
  }
}
