package io.tidemark.server.service.auth;

import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.JWSVerifier;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthenticateResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.server.request.AuthenticationResult;
import io.tidemark.server.request.TokenProvider;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.AuthState;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.text.ParseException;
import java.time.Clock;
import java.time.Instant;
import java.util.Date;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Issues and verifies JSON Web Tokens with etcd's claims {@code username}, {@code revision} and
 * {@code exp}. Any member with the public key can verify a token, so tokens are not replicated
 * through Raft. A token is valid only for its auth revision: any change to users or roles
 * invalidates it.
 *
 * <p>Verified tokens are cached, because verifying a signature costs as much as a small read. The
 * cache holds at most {@value #MAX_CACHED_TOKENS} tokens and is cleared when full. Thread-safe.
 *
 * <p>See also etcd's {@code tokenJWT}.
 */
final class JwtTokenProvider implements TokenProvider {
  static final String TOKEN_TYPE = "jwt";

  private static final int MAX_CACHED_TOKENS = 10_000;
  private static final String USERNAME_CLAIM = "username";
  private static final String REVISION_CLAIM = "revision";

  private final JwtOptions options;
  private final JwtKeys keys;
  private final Clock clock;
  private final ConcurrentHashMap<HashCode, VerifiedToken> verifiedTokens =
      new ConcurrentHashMap<>();

  /**
   * The claims of a token whose signature has been verified.
   *
   * @param notBefore null if the token has no {@code nbf} claim
   * @param expiresAt null if the token never expires
   */
  private record VerifiedToken(
      AuthInfo principal, @Nullable Instant notBefore, @Nullable Instant expiresAt) {
    boolean isExpired(Instant now) {
      return expiresAt != null && !now.isBefore(expiresAt);
    }

    boolean isNotYetValid(Instant now) {
      return notBefore != null && now.isBefore(notBefore);
    }
  }

  JwtTokenProvider(JwtOptions options, JwtKeys keys, Clock clock) {
    this.options = options;
    this.keys = keys;
    this.clock = clock;
  }

  /**
   * Returns whether {@code --auth-token} selects JWT.
   *
   * @throws IllegalArgumentException if the token type is neither {@code jwt} nor {@code simple}
   */
  static boolean isSelected(String flag) {
    String type = flag.split(",", -1)[0];
    if (!flag.isEmpty() && !type.equals("simple") && !type.equals(TOKEN_TYPE)) {
      throw new IllegalArgumentException(
          "--auth-token: unknown token type; start the value with simple or jwt");
    }
    return type.equals(TOKEN_TYPE);
  }

  static JwtTokenProvider open(String flag) throws IOException {
    JwtOptions options = JwtOptions.parse(flag);
    return new JwtTokenProvider(options, JwtKeys.read(options), Clock.systemUTC());
  }

  @Override
  public AuthenticationResult authenticate(String token, AuthState state) {
    HashCode tokenHash = Hashing.sha256().hashString(token, StandardCharsets.UTF_8);
    VerifiedToken verified = verifiedTokens.get(tokenHash);
    if (verified == null) {
      verified = verify(token);
      if (verified == null) {
        return AuthenticationResult.rejected(EtcdError.INVALID_AUTH_TOKEN);
      }
      if (verifiedTokens.size() >= MAX_CACHED_TOKENS) {
        verifiedTokens.clear();
      }
      verifiedTokens.put(tokenHash, verified);
    }
    Instant now = clock.instant();
    if (verified.isExpired(now)) {
      verifiedTokens.remove(tokenHash);
    }
    return verified.isExpired(now) || verified.isNotYetValid(now)
        ? AuthenticationResult.rejected(EtcdError.INVALID_AUTH_TOKEN)
        : AuthenticationResult.of(verified.principal());
  }

  AuthenticateHandler.TokenIssuer issuer(Supplier<ResponseHeader> header) {
    return (user, authRevision, responder, onStaleRevision) -> {
      JWSSigner signer = keys.signer();
      if (signer == null) {
        responder.fail(
            Status.UNKNOWN.withDescription("auth: token signing attempted with verify-only key"));
        return;
      }
      responder.sendAndClose(
          AuthenticateResponse.newBuilder()
              .setHeader(header.get())
              .setToken(sign(user, authRevision, signer))
              .build());
    };
  }

  String sign(String user, long authRevision, JWSSigner signer) {
    SignedJWT token =
        new SignedJWT(
            new JWSHeader(options.algorithm()),
            new JWTClaimsSet.Builder()
                .claim(USERNAME_CLAIM, user)
                .claim(REVISION_CLAIM, authRevision)
                .expirationTime(Date.from(clock.instant().plus(options.ttl())))
                .build());
    try {
      token.sign(signer);
    } catch (JOSEException e) {
      throw new IllegalStateException("failed to sign token", e);
    }
    return token.serialize();
  }

  private @Nullable VerifiedToken verify(String token) {
    try {
      SignedJWT jwt = SignedJWT.parse(token);
      JWSVerifier verifier = keys.verifier();
      boolean valid =
          verifier != null
              && jwt.getHeader().getAlgorithm().equals(options.algorithm())
              && jwt.verify(verifier);
      if (!valid) {
        return null;
      }
      JWTClaimsSet claims = jwt.getJWTClaimsSet();
      String user = claims.getStringClaim(USERNAME_CLAIM);
      Number revision = (Number) claims.getClaim(REVISION_CLAIM);
      if (user == null || user.isEmpty() || revision == null || revision.longValue() <= 0) {
        return null;
      }
      return new VerifiedToken(
          new AuthInfo(user, revision.longValue()),
          instant(claims.getNotBeforeTime()),
          instant(claims.getExpirationTime()));
    } catch (ParseException | JOSEException | ClassCastException invalidToken) {
      return null;
    }
  }

  private static @Nullable Instant instant(@Nullable Date date) {
    return date == null ? null : date.toInstant();
  }
}
