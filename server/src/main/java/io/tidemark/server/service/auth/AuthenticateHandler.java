package io.tidemark.server.service.auth;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.Status;
import io.tidemark.api.authpb.User;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import io.tidemark.server.request.ReadCall;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.auth.AuthState;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the Authenticate RPC. After a read barrier, it verifies the password on a password
 * hashing thread, and then issues a token for the auth revision at which the password was verified.
 * Compare etcd's {@code CheckPassword}.
 */
record AuthenticateHandler(
    ServiceContext context, PasswordHasher passwordHasher, TokenIssuer issuer) {
  private static final Logger LOG = LoggerFactory.getLogger(AuthenticateHandler.class);

  void authenticate(AuthenticateRequest request, Responder responder) {
    responder.useConnectionFlow();
    Executor pool = passwordHasher.executor();
    context
        .readHandler()
        .afterReadBarrier(true, pool, responder, () -> checkPassword(pool, request, responder));
  }

  private void submitCheck(Executor executor, AuthenticateRequest request, Responder responder) {
    ReadCall.submit(executor, responder, () -> checkPassword(executor, request, responder));
  }

  /**
   * Verifies the password and issues a token. {@code current} is the executor running this call;
   * the check moves to another one if the bcrypt cost of the user's hash requires it.
   */
  private void checkPassword(Executor current, AuthenticateRequest request, Responder responder) {
    AuthState state = context.authorizer().authState();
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
    Executor required = passwordHasher.executorFor(hash);
    if (required != current) {
      submitCheck(required, request, responder);
    } else if (passwordHasher.matches(request.getPassword(), hash) && hash != null) {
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
   * Retries after the auth revision has changed. The password is verified again only if the user's
   * stored hash has changed or authentication has been disabled.
   */
  private void retry(AuthenticateRequest request, ByteString verifiedHash, Responder responder) {
    AuthState state = context.authorizer().authState();
    User user = state.user(request.getName());
    if (state.isEnabled() && user != null && user.getPassword().equals(verifiedHash)) {
      issue(request, verifiedHash, state, responder);
      return;
    }
    submitCheck(passwordHasher.executor(), request, responder);
  }

  /** Issues tokens of one type, simple or JWT. */
  interface TokenIssuer {
    /**
     * Responds to the call with a new token. May be called from any thread; does not block.
     *
     * @param authRevision the auth revision at which the password was verified
     * @param onStaleRevision runs instead of a response if that revision is no longer current
     */
    void issue(String user, long authRevision, Responder responder, Runnable onStaleRevision);
  }
}
