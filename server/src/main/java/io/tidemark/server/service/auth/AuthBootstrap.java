package io.tidemark.server.service.auth;

import com.google.protobuf.ByteString;
import io.tidemark.api.authpb.User;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.clusterconfig.model.Password;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.member.propose.Proposals;
import io.tidemark.statemachine.auth.AuthState;
import io.tidemark.statemachine.auth.AuthStore;
import io.tidemark.statemachine.command.Command;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@code --root-password}: enables authentication before a member serves its first
 * client.
 *
 * <p>All members may do this at the same time. Their commands carry no user, so the state machine
 * rejects the remaining ones as soon as one member has enabled authentication.
 *
 * <p>Used by one thread, after the member has caught up with the leader. Blocks.
 */
public final class AuthBootstrap {
  private static final Logger LOG = LoggerFactory.getLogger(AuthBootstrap.class);

  private final @Nullable Password password;
  private final PasswordHasher hasher;
  private final AuthStore authStore;
  private final Proposals proposals;

  /**
   * Creates the procedure.
   *
   * @param password the password of root; null to leave authentication as it is
   */
  public AuthBootstrap(
      @Nullable Password password,
      AuthenticationManager manager,
      AuthStore authStore,
      Proposals proposals) {
    this.password = password;
    this.hasher = manager.passwordHasher();
    this.authStore = authStore;
    this.proposals = proposals;
  }

  /**
   * Tries once. Returns the error if authentication is still disabled although it should not be.
   */
  public Optional<EtcdError> run() {
    if (password == null) {
      return Optional.empty();
    }
    if (!authStore.state().isEnabled()) {
      for (Command change : changes(password.value())) {
        Optional<EtcdError> error = proposals.propose(change).join().failure();
        if (authStore.state().isEnabled()) {
          break;
        }
        if (error.isPresent() && error.get() != EtcdError.USER_ALREADY_EXIST) {
          return error;
        }
      }
    }
    warnIfDifferent(password.value());
    return Optional.empty();
  }

  private List<Command> changes(String secret) {
    String hash = Base64.getEncoder().encodeToString(hasher.hash(secret).toByteArray());
    return List.of(
        Command.of(m ->
            m.setUserAdd(
                AuthUserAddRequest.newBuilder()
                    .setName(AuthState.ROOT)
                    .setHashedPassword(hash)
                    .build())),
        // The user may be left from a time when authentication was enabled.
        Command.of(m ->
            m.setUserChangePassword(
                AuthUserChangePasswordRequest.newBuilder()
                    .setName(AuthState.ROOT)
                    .setHashedPassword(hash)
                    .build())),
        Command.of(m ->
            m.setUserGrantRole(
                AuthUserGrantRoleRequest.newBuilder()
                    .setUser(AuthState.ROOT)
                    .setRole(AuthState.ROOT)
                    .build())),
        Command.of(m -> m.setAuthEnable(AuthEnableRequest.getDefaultInstance())));
  }

  /** Verifies in the background, because the stored hash may have any cost. */
  private void warnIfDifferent(String secret) {
    User root = authStore.state().user(AuthState.ROOT);
    ByteString hash = root == null ? null : root.getPassword();
    Futures.logFailure(
        CompletableFuture.supplyAsync(() -> hasher.matches(secret, hash), hasher.executorFor(hash))
            .thenAccept(matches -> {
              if (!matches) {
                LOG.warn(
                    "authentication is already enabled and root has another password, so"
                        + " --root-password is ignored; change it with `user passwd root`");
              }
            }));
  }
}
