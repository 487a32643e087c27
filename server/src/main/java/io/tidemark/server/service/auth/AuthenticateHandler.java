package io.tidemark.server.service.auth;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.Status;
import io.tidemark.api.authpb.User;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.auth.AuthState;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticate: behind a read barrier the password is checked on a thread for that, and then a
 * token is issued for the revision of users and roles that it was checked under.
 */
final class AuthenticateHandler {
  private static final Logger LOG = LoggerFactory.getLogger(AuthenticateHandler.class);

  private final Authorizer authorizer;
  private final ReadHandler readHandler;
  private final PasswordHasher passwordHasher;
  private final TokenIssuer issuer;

  AuthenticateHandler(
      Authorizer authorizer,
      ReadHandler readHandler,
      PasswordHasher passwordHasher,
      TokenIssuer issuer) {
    this.authorizer = authorizer;
    this.readHandler = readHandler;
    this.passwordHasher = passwordHasher;
    this.issuer = issuer;
  }

  void authenticate(AuthenticateRequest request, Responder responder) {
    EtcdError rejection = authorizer.requireLeader().check(responder.headers());
    if (rejection != null) {
      responder.fail(rejection);
      return;
    }
    readHandler.afterReadBarrier(
        true, passwordHasher.executor(), responder, () -> checkPassword(request, responder));
  }

  /** Thread: passwords. */
  private void checkPassword(AuthenticateRequest request, Responder responder) {
    AuthState state = authorizer.authState();
    if (!state.isEnabled()) {
      responder.fail(EtcdError.AUTH_NOT_ENABLED);
      return;
    }
    User user = state.user(request.getName());
    if (user != null && user.getOptions().getNoPassword()) {
      responder.fail(
          Status.UNKNOWN.withDescription(
              "auth: authentication failed, password was given for no password user"));
      return;
    }
    ByteString hash = user == null ? null : user.getPassword();
    if (passwordHasher.matches(request.getPassword(), hash) && hash != null) {
      issue(request, hash, state, responder);
    } else {
      // An unknown name is not logged: it may be a mistyped password, and of any length.
      LOG.atWarn()
          .addKeyValue("user", user == null ? "" : request.getName())
          .addKeyValue("remote-addr", responder.attributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR))
          .addKeyValue("error", EtcdError.AUTH_FAILED.message())
          .log("invalid authentication was requested");
      responder.fail(EtcdError.AUTH_FAILED);
    }
  }

  private void issue(
      AuthenticateRequest request, ByteString verifiedHash, AuthState state, Responder responder) {
    issuer.issue(
        request.getName(),
        state.revision(),
        responder,
        () -> retry(request, verifiedHash, responder));
  }

  /**
   * Users or roles changed since the password was checked. It needs no second check unless it is
   * another one by now.
   */
  private void retry(AuthenticateRequest request, ByteString verifiedHash, Responder responder) {
    AuthState state = authorizer.authState();
    User user = state.user(request.getName());
    if (state.isEnabled() && user != null && user.getPassword().equals(verifiedHash)) {
      issue(request, verifiedHash, state, responder);
      return;
    }
    try {
      passwordHasher
          .executor()
          .execute(() -> ReadHandler.runOrFail(responder, () -> checkPassword(request, responder)));
    } catch (RejectedExecutionException full) {
      responder.fail(EtcdError.TOO_MANY_REQUESTS);
    }
  }

  /** Makes tokens of one kind. */
  interface TokenIssuer {
    /**
     * Answers the call with a token. Any thread; doesn't block.
     *
     * @param authRevision under which the password was checked
     * @param onStaleRevision run in place of an answer when that revision is over
     */
    void issue(String user, long authRevision, Responder responder, Runnable onStaleRevision);
  }
}
