package io.tidemark.server.service.auth;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.server.request.Authenticator;
import io.tidemark.server.request.Replica;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.request.WriteHandler;
import io.tidemark.statemachine.auth.AuthChange;
import io.tidemark.statemachine.command.Command;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * How users show who they are: passwords, tokens, certificates, as the configuration has it.
 * Thread-safe.
 */
public final class AuthenticationManager implements AutoCloseable {
  private static final String LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  private static final int LETTERS_COUNT = 16;

  private final PasswordHasher passwords;
  private final Authenticator identities;
  private final @Nullable JwtTokenProvider jwt;
  private final Replica replica;
  private final SecureRandom random = new SecureRandom();

  /**
   * What the configuration says.
   *
   * @param token {@code simple}, or {@code jwt} and its options
   * @param tokenTtl time to live of a simple token
   * @param bcryptCost work factor of new hashes
   * @param certificates whether a client certificate's common name is a user's name
   */
  public record Config(String token, Duration tokenTtl, int bcryptCost, boolean certificates) {}

  private AuthenticationManager(
      PasswordHasher passwords,
      Authenticator identities,
      @Nullable JwtTokenProvider jwt,
      Replica replica) {
    this.passwords = passwords;
    this.identities = identities;
    this.jwt = jwt;
    this.replica = replica;
  }

  /**
   * Reads key files and starts listening to the logins of the log.
   *
   * @throws IOException when a key file can't be read
   * @throws IllegalArgumentException when the choice makes no sense
   */
  public static AuthenticationManager open(String member, Config choice, Replica replica)
      throws IOException {
    JwtTokenProvider jwt =
        JwtTokenProvider.isChosen(choice.token()) ? JwtTokenProvider.open(choice.token()) : null;
    TokenProvider tokens;
    if (jwt == null) {
      SimpleTokenProvider simple =
          new SimpleTokenProvider(
              choice.tokenTtl(), System::nanoTime, () -> replica.status().appliedIndex());
      replica.authority().setTokenListener(simple);
      tokens = simple;
    } else {
      tokens = jwt;
    }
    return new AuthenticationManager(
        new PasswordHasher(member, choice.bcryptCost()),
        new CredentialsAuthenticator(tokens, choice.certificates()),
        jwt,
        replica);
  }

  /** Who calls. */
  public Authenticator identities() {
    return identities;
  }

  PasswordHasher passwords() {
    return passwords;
  }

  AuthenticateHandler.TokenIssuer issuer(WriteHandler writes, ResponseHeaders headers) {
    if (jwt != null) {
      return jwt.issuer(() -> headers.message(replica.status().appliedRevision()));
    }
    return (user, authRevision, reply, overtaken) ->
        writes.proposeFreely(
            new Command.Auth(new AuthChange.IssueToken(user, letters(), authRevision)),
            reply,
            error -> {
              if (error == EtcdError.AUTH_OLD_REVISION) {
                overtaken.run();
              } else {
                reply.fail(error);
              }
            });
  }

  private String letters() {
    StringBuilder letters = new StringBuilder(LETTERS_COUNT);
    for (int i = 0; i < LETTERS_COUNT; i++) {
      letters.append(LETTERS.charAt(random.nextInt(LETTERS.length())));
    }
    return letters.toString();
  }

  @Override
  public void close() {
    passwords.close();
  }
}
