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
import com.nimbusds.jose.crypto.opts.AllowWeakRSAKey;
import io.tidemark.clusterconfig.tls.KeyFile;
import io.tidemark.clusterconfig.tls.KeyPairValidator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.EdECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.security.spec.InvalidKeySpecException;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The signing and verification keys for JWTs. Each algorithm accepts only its own key type, which
 * prevents algorithm confusion attacks.
 *
 * @param signer null if this member only verifies tokens
 * @param verifier null if the key is unusable, so that no token is valid
 */
record JwtKeys(@Nullable JWSSigner signer, @Nullable JWSVerifier verifier) {
  private static final Logger LOG = LoggerFactory.getLogger(JwtKeys.class);
  private static final int MIN_SECRET_BYTES = 32;

  /** The smallest RSA key that Go, and therefore etcd, uses. */
  private static final int MIN_RSA_BITS = 1024;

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

  /** The error about a missing file repeats its path, which may be the secret itself. */
  private static void requirePath(String option, @Nullable Path file) throws IOException {
    if (file == null || Files.exists(file)) {
      return;
    }
    Path parent = file.getParent();
    if (parent == null || parent.equals(file.getRoot()) || !Files.isDirectory(parent)) {
      throw new IOException(
          "--auth-token: "
              + option
              + " names no file; save the key in a file, and give the file's path");
    }
  }

  private static JwtKeys fromSecret(JwtOptions options) throws IOException, JOSEException {
    Path file =
        Objects.requireNonNull(
            options.privateKey() == null ? options.publicKey() : options.privateKey());
    requirePath(options.privateKey() == null ? "pub-key" : "priv-key", file);
    byte[] secret = Files.readAllBytes(file);
    if (secret.length == 0) {
      throw new JOSEException("the HMAC secret is empty");
    }
    if (secret.length < MIN_SECRET_BYTES) {
      LOG.warn(
          "--auth-token: the HMAC secret is shorter than 32 bytes, and a client that guesses it"
              + " can act as root; create one with `openssl rand -base64 32`");
    }
    // Nimbus wants up to 64 bytes. HMAC pads its key with zeros (RFC 2104), so no token changes.
    byte[] padded = Arrays.copyOf(secret, Math.max(secret.length, 64));
    return new JwtKeys(new MACSigner(padded), new MACVerifier(padded));
  }

  private static JwtKeys fromKeyPair(JwtOptions options)
      throws IOException, GeneralSecurityException, JOSEException {
    Path file = options.privateKey();
    requirePath("priv-key", file);
    requirePath("pub-key", options.publicKey());
    PrivateKey privateKey = file == null ? null : KeyFile.readPrivate(file);
    PublicKey publicKey =
        options.publicKey() == null
            ? KeyFile.publicKeyOf(Objects.requireNonNull(privateKey))
            : KeyFile.readPublic(options.publicKey());
    // With mismatched keys, every issued token would be rejected, including the token needed to
    // disable authentication.
    if (privateKey != null && !KeyPairValidator.matches(privateKey, publicKey)) {
      throw new InvalidKeySpecException("private key does not match public key");
    }
    JWSAlgorithm algorithm = options.algorithm();
    if (publicKey instanceof RSAPublicKey rsa && JWSAlgorithm.Family.RSA.contains(algorithm)) {
      // PS512 needs room for a hash and a salt of 64 bytes each (RFC 8017, section 9.1.1).
      int minBits = algorithm.equals(JWSAlgorithm.PS512) ? 1034 : MIN_RSA_BITS;
      if (rsa.getModulus().bitLength() < minBits) {
        return unusable(
            "the RSA key is too short for "
                + algorithm
                + "; create one with `openssl genrsa 2048`");
      }
      return new JwtKeys(
          privateKey == null
              ? null
              : new RSASSASigner(privateKey, Set.of(AllowWeakRSAKey.getInstance())),
          new RSASSAVerifier(rsa));
    }
    if (publicKey instanceof ECPublicKey ec && isEc(algorithm)) {
      ECDSAVerifier verifier = new ECDSAVerifier(ec);
      if (!verifier.supportedECDSAAlgorithm().equals(algorithm)) {
        return unusable(
            "the key is on another curve; set sign-method=" + verifier.supportedECDSAAlgorithm());
      }
      return new JwtKeys(
          privateKey instanceof ECPrivateKey key ? new ECDSASigner(key) : null, verifier);
    }
    if (publicKey instanceof EdECPublicKey && algorithm.equals(JWSAlgorithm.EdDSA)) {
      return new JwtKeys(
          privateKey == null ? null : new EdDsa.Signer(privateKey), new EdDsa.Verifier(publicKey));
    }
    throw new InvalidKeySpecException("key type does not match sign-method " + algorithm);
  }

  /** etcd starts with such a key, and serves the clients that need no token. */
  private static JwtKeys unusable(String cause) {
    LOG.warn("--auth-token: every login will fail, because {}", cause);
    return new JwtKeys(null, null);
  }

  private static boolean isEc(JWSAlgorithm algorithm) {
    return algorithm.equals(JWSAlgorithm.ES256)
        || algorithm.equals(JWSAlgorithm.ES384)
        || algorithm.equals(JWSAlgorithm.ES512);
  }
}
