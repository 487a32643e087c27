package io.tidemark.server.service.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import com.nimbusds.jwt.SignedJWT;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.server.request.AuthenticationResult;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.AuthStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Key;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.spec.ECGenParameterSpec;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
final class JwtTokenProviderTest {
  private static final AuthenticationResult INVALID =
      AuthenticationResult.rejected(EtcdError.INVALID_AUTH_TOKEN);
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

  @TempDir Path directory;

  private static JwtTokenProvider tokensAt(Instant now, JwtOptions options) throws IOException {
    return new JwtTokenProvider(options, JwtKeys.read(options), Clock.fixed(now, ZoneOffset.UTC));
  }

  private static AuthenticationResult authenticate(JwtTokenProvider tokens, String token) {
    return tokens.authenticate(token, new AuthStore().state());
  }

  private static String sign(JwtTokenProvider tokens, JwtOptions options, long revision)
      throws IOException {
    return tokens.sign("ann", revision, Objects.requireNonNull(JwtKeys.read(options).signer()));
  }

  private Path pem(String name, String title, Key key) throws IOException {
    return Files.writeString(
        directory.resolve(name),
        "-----BEGIN "
            + title
            + "-----\n"
            + Base64.getMimeEncoder().encodeToString(key.getEncoded())
            + "\n-----END "
            + title
            + "-----\n");
  }

  private JwtOptions options(String method, String kind, String curve) throws Exception {
    if (kind.equals("secret")) {
      Path secret = Files.write(directory.resolve("secret"), new byte[64]);
      return JwtOptions.parse("jwt,sign-method=" + method + ",priv-key=" + secret);
    }
    KeyPairGenerator generator = KeyPairGenerator.getInstance(kind);
    if (kind.equals("EC")) {
      generator.initialize(new ECGenParameterSpec(curve));
    } else if (kind.equals("RSA")) {
      generator.initialize(2048); // a key of the default size takes seconds to find
    }
    KeyPair pair = generator.generateKeyPair();
    Path pub = pem("pub", "PUBLIC KEY", pair.getPublic());
    Path priv = pem("priv", "PRIVATE KEY", pair.getPrivate());
    return JwtOptions.parse(
        "jwt,pub-key=" + pub + ",priv-key=" + priv + ",sign-method=" + method + ",ttl=10m");
  }

  @ParameterizedTest
  @CsvSource({
    "RS256,RSA,-",
    "RS512,RSA,-",
    "PS256,RSA,-",
    "ES256,EC,secp256r1",
    "ES384,EC,secp384r1",
    "ES512,EC,secp521r1",
    "EdDSA,Ed25519,-",
    "HS256,secret,-",
    "HS512,secret,-"
  })
  void verifiesTokensItSigned(String method, String kind, String curve) throws Exception {
    JwtOptions options = options(method, kind, curve);
    JwtTokenProvider tokens = tokensAt(NOW, options);
    String token = sign(tokens, options, 42);
    AuthenticationResult ann = AuthenticationResult.of(new AuthInfo("ann", 42));
    assertEquals(ann, authenticate(tokens, token));
    assertEquals(ann, authenticate(tokens, token), "cached");
    assertEquals(
        ann, authenticate(tokensAt(NOW.plus(options.ttl()).minusMillis(1), options), token));
    assertEquals(INVALID, authenticate(tokensAt(NOW.plus(options.ttl()), options), token));
    int dot = token.lastIndexOf('.');
    char last = token.charAt(dot - 1);
    String changed = token.substring(0, dot - 1) + (last == 'A' ? 'B' : 'A') + token.substring(dot);
    assertEquals(INVALID, authenticate(tokens, changed));
    assertEquals(INVALID, authenticate(tokens, token.substring(0, dot + 1)));
    for (String malformed : new String[] {"", "a.7", "a.b.c", "...", token + ".x"}) {
      assertEquals(INVALID, authenticate(tokens, malformed));
    }
  }

  /** With mismatched keys, every issued token would be rejected. */
  @ParameterizedTest
  @CsvSource({"ES256,EC,secp256r1", "EdDSA,Ed25519,-"})
  void rejectsMismatchedKeyPair(String method, String kind, String curve) throws Exception {
    JwtOptions options = options(method, kind, curve);
    Path old = directory.resolve("old");
    Files.copy(Objects.requireNonNull(options.publicKey()), old);
    JwtOptions renewed = options(method, kind, curve);
    JwtOptions mismatched =
        new JwtOptions(renewed.algorithm(), old, renewed.privateKey(), renewed.ttl());
    assertEquals(
        "--auth-token: invalid key: private key does not match public key",
        assertThrows(IOException.class, () -> JwtKeys.read(mismatched)).getMessage());
  }

  @Test
  void rejectsAlgorithmConfusion() throws Exception {
    JwtOptions options = options("RS256", "RSA", "-");
    JwtTokenProvider tokens = tokensAt(NOW, options);
    JWTClaimsSet claims =
        new JWTClaimsSet.Builder().claim("username", "root").claim("revision", 42).build();
    assertEquals(INVALID, authenticate(tokens, new PlainJWT(claims).serialize()));
    SignedJWT forged = new SignedJWT(new JWSHeader(JWSAlgorithm.HS256), claims);
    forged.sign(new MACSigner(Files.readAllBytes(Objects.requireNonNull(options.publicKey()))));
    assertEquals(
        INVALID, authenticate(tokens, forged.serialize()), "public key used as HMAC secret");
    JwtOptions other =
        new JwtOptions(
            JWSAlgorithm.RS512, options.publicKey(), options.privateKey(), Duration.ofMinutes(1));
    assertEquals(
        INVALID,
        authenticate(tokens, sign(tokensAt(NOW, other), other, 42)),
        "different sign-method");
  }

  @Test
  void rejectsMissingOrInvalidClaims() throws Exception {
    JwtOptions options = options("HS256", "secret", "-");
    JwtTokenProvider tokens = tokensAt(NOW, options);
    for (JWTClaimsSet claims :
        new JWTClaimsSet[] {
          new JWTClaimsSet.Builder().claim("username", "ann").build(),
          new JWTClaimsSet.Builder().claim("revision", 1).build(),
          new JWTClaimsSet.Builder().claim("username", "").claim("revision", 1).build(),
          new JWTClaimsSet.Builder().claim("username", "ann").claim("revision", 0).build(),
          new JWTClaimsSet.Builder().claim("username", "ann").claim("revision", "1").build(),
          new JWTClaimsSet.Builder().claim("username", 7).claim("revision", 1).build()
        }) {
      SignedJWT token = new SignedJWT(new JWSHeader(JWSAlgorithm.HS256), claims);
      token.sign(new MACSigner(new byte[64]));
      assertEquals(INVALID, authenticate(tokens, token.serialize()), claims.toString());
    }
  }

  @Test
  void honorsNotBeforeAndExpiration() throws Exception {
    JwtOptions options = options("HS256", "secret", "-");
    Instant notBefore = NOW.plusSeconds(10);
    Instant expiresAt = NOW.plusSeconds(20);
    SignedJWT token =
        new SignedJWT(
            new JWSHeader(JWSAlgorithm.HS256),
            new JWTClaimsSet.Builder()
                .claim("username", "ann")
                .claim("revision", 42)
                .notBeforeTime(Date.from(notBefore))
                .expirationTime(Date.from(expiresAt))
                .build());
    token.sign(new MACSigner(new byte[64]));
    AuthenticationResult ann = AuthenticationResult.of(new AuthInfo("ann", 42));
    assertEquals(
        INVALID, authenticate(tokensAt(notBefore.minusMillis(1), options), token.serialize()));
    assertEquals(ann, authenticate(tokensAt(notBefore, options), token.serialize()));
    assertEquals(ann, authenticate(tokensAt(expiresAt.minusMillis(1), options), token.serialize()));
    assertEquals(INVALID, authenticate(tokensAt(expiresAt, options), token.serialize()));
  }

  @Test
  void publicKeyAloneOnlyVerifies() throws Exception {
    JwtOptions both = options("ES256", "EC", "secp256r1");
    JwtOptions verifying =
        new JwtOptions(both.algorithm(), both.publicKey(), null, Duration.ofMinutes(1));
    assertNull(JwtKeys.read(verifying).signer());
    String token = sign(tokensAt(NOW, both), both, 9);
    assertEquals(
        AuthenticationResult.of(new AuthInfo("ann", 9)),
        authenticate(tokensAt(NOW, verifying), token));
  }

  @Test
  void acceptsTheOptionsThatEtcdStartsWith() {
    String flag = "jwt,sign-method=RS256,pub-key=x";
    assertEquals(JwtOptions.parse(flag), JwtOptions.parse(flag + ",color=red,ttl="));
    assertEquals(Duration.ZERO, JwtOptions.parse(flag + ",ttl=0").ttl());
    assertEquals(Duration.ofSeconds(-1), JwtOptions.parse(flag + ",ttl=-1s").ttl());
  }

  @Test
  void anUnusableKeyAcceptsNoToken() throws Exception {
    JwtOptions options = options("RS256", "RSA", "-");
    JwtTokenProvider tokens =
        new JwtTokenProvider(options, new JwtKeys(null, null), Clock.systemUTC());
    String token = tokens.sign("root", 1, Objects.requireNonNull(JwtKeys.read(options).signer()));
    assertEquals(INVALID, authenticate(tokens, token));
  }

  @Test
  void rejectsInvalidOptions() throws Exception {
    for (String invalid :
        new String[] {
          "jwt",
          "jwt,sign-method=RS256",
          "jwt,sign-method=none,pub-key=x",
          "jwt,sign-method=RS256,pub-key=x,ttl=soon",
          "jwt,pub-key=x",
          "jwt,x"
        }) {
      assertThrows(IllegalArgumentException.class, () -> JwtOptions.parse(invalid), invalid);
    }
    assertThrows(IllegalArgumentException.class, () -> JwtTokenProvider.isSelected("jwtx"));
    assertThrows(IllegalArgumentException.class, () -> JwtTokenProvider.isSelected("basic"));
    JwtOptions rsa = options("RS256", "RSA", "-");
    JwtOptions mixed =
        new JwtOptions(JWSAlgorithm.ES256, rsa.publicKey(), null, Duration.ofMinutes(1));
    assertEquals(
        "--auth-token: invalid key: key type does not match sign-method ES256",
        assertThrows(IOException.class, () -> JwtKeys.read(mixed)).getMessage());
  }

  @Test
  void noErrorRepeatsASecretInTheOptions() {
    assertFalse(
        assertThrows(IllegalArgumentException.class, () -> JwtTokenProvider.isSelected("hunter2"))
            .toString()
            .contains("hunter2"));
    for (String options :
        List.of(
            "hunter2",
            "sign-method=HS256;priv-key=hunter2,pub-key=x",
            "sign-method=HS256,priv-key=x,ttl=hunter2",
            "sign-method=HS256,priv-key=hunter2",
            "sign-method=HS256,priv-key=/hunter2",
            "sign-method=RS256,priv-key=a/hunter2")) {
      Exception e = assertThrows(Exception.class, () -> JwtTokenProvider.open("jwt," + options));
      assertFalse(e.toString().contains("hunter2"), e::toString);
    }
  }
}
