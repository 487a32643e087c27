package io.tidemark.server.service.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthenticateResponse;
import io.tidemark.api.logpb.IssueTokenRequest;
import io.tidemark.common.log.LogPosition;
import io.tidemark.member.monitor.StatusReporter;
import io.tidemark.member.store.LocalStore;
import io.tidemark.server.request.Authenticator;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.request.TokenProvider;
import io.tidemark.statemachine.command.Command;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Creates and owns the configured authentication mechanisms: passwords, tokens and client
 * certificates. Thread-safe.
 */
public final class AuthenticationManager implements AutoCloseable {
  private static final String TOKEN_ALPHABET =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  private static final int TOKEN_LENGTH = 16;

  private final PasswordHasher passwordHasher;
  private final Authenticator authenticator;
  private final @Nullable JwtTokenProvider jwt;
  private final StatusReporter statusReporter;
  private final SecureRandom random = new SecureRandom();

  /**
   * The authentication settings.
   *
   * @param token {@code simple}, or {@code jwt} followed by its options
   * @param tokenTtl the TTL of a simple token
   * @param tokenBytes the heap for all simple tokens
   * @param bcryptCost the bcrypt cost of new password hashes
   * @param clientCertAuth whether a client certificate's common name is used as the user name
   */
  public record Config(
      String token, Duration tokenTtl, long tokenBytes, int bcryptCost, boolean clientCertAuth) {}

  /**
   * Validates the configuration before the store is open. Throws the same exceptions as the
   * constructor.
   */
  public static void validate(Config config) throws IOException {
    if (JwtTokenProvider.isSelected(config.token())) {
      var unused = JwtTokenProvider.open(config.token());
    }
  }

  /**
   * Loads the JWT keys or, for simple tokens, subscribes to the tokens issued through the Raft log.
   *
   * @param lastLogEntry the end of the log at startup; only later entries issue tokens
   * @throws IOException if a key file cannot be read or its key is unusable
   * @throws IllegalArgumentException if the token options are invalid
   */
  public AuthenticationManager(
      String member,
      Config config,
      LocalStore store,
      StatusReporter statusReporter,
      LogPosition lastLogEntry)
      throws IOException {
    this.statusReporter = statusReporter;
    this.jwt =
        JwtTokenProvider.isSelected(config.token()) ? JwtTokenProvider.open(config.token()) : null;
    TokenProvider tokenProvider;
    if (jwt == null) {
      SimpleTokenProvider simple =
          new SimpleTokenProvider(
              config.tokenTtl(),
              config.tokenBytes(),
              System::nanoTime,
              () -> statusReporter.status().appliedIndex(),
              lastLogEntry);
      store.authStore().setTokenListener(simple);
      tokenProvider = simple;
    } else {
      tokenProvider = jwt;
    }
    this.authenticator = new Authenticator(tokenProvider, config.clientCertAuth());
    this.passwordHasher = new PasswordHasher(member, config.bcryptCost());
  }

  public Authenticator authenticator() {
    return authenticator;
  }

  PasswordHasher passwordHasher() {
    return passwordHasher;
  }

  AuthenticateHandler.TokenIssuer tokenIssuer(ServiceContext context) {
    if (jwt != null) {
      return jwt.issuer(() -> context.header(statusReporter.status().appliedRevision()));
    }
    return (user, authRevision, responder, onStaleRevision) -> {
      String secret = randomTokenPrefix();
      String logged = SimpleTokenProvider.hash(secret);
      context
          .writeHandler()
          .proposeWithoutAuthorization(
              Command.of(m ->
                  m.setIssueToken(
                      IssueTokenRequest.newBuilder()
                          .setUser(user)
                          .setTokenPrefix(logged)
                          .setAuthRevision(authRevision))),
              responder,
              response -> replaceInToken(response, logged, secret),
              error -> {
                if (error == EtcdError.AUTH_OLD_REVISION) {
                  onStaleRevision.run();
                } else {
                  responder.fail(error);
                }
              });
    };
  }

  private static ByteString replaceInToken(ByteString response, String logged, String secret) {
    try {
      AuthenticateResponse.Builder builder = AuthenticateResponse.newBuilder().mergeFrom(response);
      return builder.setToken(builder.getToken().replace(logged, secret)).build().toByteString();
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("failed to parse a locally generated response", e);
    }
  }

  private String randomTokenPrefix() {
    StringBuilder prefix = new StringBuilder(TOKEN_LENGTH);
    for (int i = 0; i < TOKEN_LENGTH; i++) {
      prefix.append(TOKEN_ALPHABET.charAt(random.nextInt(TOKEN_ALPHABET.length())));
    }
    return prefix.toString();
  }

  @Override
  public void close() {
    passwordHasher.close();
  }
}
