package io.tidemark.server.service.auth;

import com.nimbusds.jose.JWSAlgorithm;
import io.tidemark.clusterconfig.types.GoDuration;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The options of {@code --auth-token jwt,...}.
 *
 * @param algorithm the only signing algorithm that is used and accepted
 * @param publicKey the PEM file for verifying tokens; optional if there is a private key
 * @param privateKey the PEM file for signing tokens, or for HMAC a file with the secret; without
 *     it, this member only verifies tokens
 * @param ttl the TTL of issued tokens
 */
record JwtOptions(
    JWSAlgorithm algorithm, @Nullable Path publicKey, @Nullable Path privateKey, Duration ttl) {
  private static final Logger LOG = LoggerFactory.getLogger(JwtOptions.class);
  private static final Duration DEFAULT_TTL = Duration.ofMinutes(5);

  /** Parses the flag. No message repeats a part of it, where a secret may have been put. */
  static JwtOptions parse(String text) {
    Map<String, String> options = new HashMap<>();
    for (String option : text.split(",", -1)) {
      int equals = option.indexOf('=');
      if (equals > 0) {
        options.put(option.substring(0, equals), option.substring(equals + 1));
      } else if (!option.equals(JwtTokenProvider.TOKEN_TYPE)) {
        throw new IllegalArgumentException(
            "--auth-token: jwt option is not of the form key=value; write jwt,sign-method=ALG,priv-key=FILE");
      }
    }
    String method = options.remove("sign-method");
    if (method == null) {
      throw new IllegalArgumentException("--auth-token: jwt requires sign-method");
    }
    Path publicKey = parsePath(options.remove("pub-key"));
    Path privateKey = parsePath(options.remove("priv-key"));
    String ttl = options.remove("ttl");
    if (!options.isEmpty()) {
      // The name of an option may be a base64 secret, up to its padding.
      LOG.atWarn()
          .addKeyValue("known", "sign-method, pub-key, priv-key, ttl")
          .log("unknown JWT options");
    }
    if (publicKey == null && privateKey == null) {
      throw new IllegalArgumentException("--auth-token: jwt requires pub-key or priv-key");
    }
    JWSAlgorithm algorithm = JWSAlgorithm.parse(method);
    if (!JwtKeys.isSupported(algorithm)) {
      throw new IllegalArgumentException(
          "--auth-token: unknown sign-method; use one such as RS256, ES256, EdDSA or HS256");
    }
    return new JwtOptions(
        algorithm,
        publicKey,
        privateKey,
        ttl == null || ttl.isEmpty() ? DEFAULT_TTL : parseDuration(ttl));
  }

  private static @Nullable Path parsePath(@Nullable String text) {
    return text == null || text.isEmpty() ? null : Path.of(text);
  }

  private static Duration parseDuration(String text) {
    Duration ttl =
        GoDuration.parse(text)
            .orElseThrow(() ->
                new IllegalArgumentException(
                    "--auth-token: ttl is not a duration; write it as in ttl=5m"));
    if (ttl.isNegative() || ttl.isZero()) {
      LOG.warn("--auth-token: ttl is not positive, so every token expires at once");
    }
    return ttl;
  }
}
