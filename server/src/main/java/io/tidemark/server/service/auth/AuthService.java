package io.tidemark.server.service.auth;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tidemark.api.authpb.Permission;
import io.tidemark.api.authpb.Role;
import io.tidemark.api.authpb.User;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthDisableRequest;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthRoleAddRequest;
import io.tidemark.api.etcdserverpb.AuthRoleDeleteRequest;
import io.tidemark.api.etcdserverpb.AuthRoleGetRequest;
import io.tidemark.api.etcdserverpb.AuthRoleGetResponse;
import io.tidemark.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.tidemark.api.etcdserverpb.AuthRoleListRequest;
import io.tidemark.api.etcdserverpb.AuthRoleListResponse;
import io.tidemark.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.tidemark.api.etcdserverpb.AuthStatusRequest;
import io.tidemark.api.etcdserverpb.AuthStatusResponse;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.tidemark.api.etcdserverpb.AuthUserDeleteRequest;
import io.tidemark.api.etcdserverpb.AuthUserGetRequest;
import io.tidemark.api.etcdserverpb.AuthUserGetResponse;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.api.etcdserverpb.AuthUserListRequest;
import io.tidemark.api.etcdserverpb.AuthUserListResponse;
import io.tidemark.api.etcdserverpb.AuthUserRevokeRoleRequest;
import io.tidemark.api.etcdserverpb.AuthenticateRequest;
import io.tidemark.server.request.AuthorizationResult;
import io.tidemark.server.request.Authorizer;
import io.tidemark.server.request.ReadExecutors;
import io.tidemark.server.request.ReadHandler;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.ResponseHeaders;
import io.tidemark.server.request.WriteHandler;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RequestHandler;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.auth.AuthChange;
import io.tidemark.statemachine.auth.AuthState;
import io.tidemark.statemachine.command.Command;
import java.util.Base64;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;

/**
 * Implements {@code etcdserverpb.Auth}. Changes are proposed to Raft; queries are served from this
 * member's state after a read barrier. A password is hashed before it is proposed, and only after
 * the client has been authorized to set it.
 */
public final class AuthService {
  private static final Permission ROOT_PERMISSION =
      Permission.newBuilder()
          .setPermType(Permission.Type.READWRITE)
          .setRangeEnd(ByteString.copyFrom(new byte[1]))
          .build();

  private final Authorizer authorizer;
  private final ReadHandler readHandler;
  private final WriteHandler writeHandler;
  private final ReadExecutors readExecutors;
  private final ResponseHeaders responseHeaders;
  private final AuthenticationManager authManager;

  /**
   * Creates the service.
   *
   * @param authManager provides the configured password hasher and token provider
   */
  public AuthService(
      Authorizer authorizer,
      ReadHandler readHandler,
      WriteHandler writeHandler,
      ReadExecutors readExecutors,
      ResponseHeaders responseHeaders,
      AuthenticationManager authManager) {
    this.authorizer = authorizer;
    this.readHandler = readHandler;
    this.writeHandler = writeHandler;
    this.readExecutors = readExecutors;
    this.responseHeaders = responseHeaders;
    this.authManager = authManager;
  }

  public void register(MethodRegistry methodRegistry) {
    AuthenticateHandler authenticateHandler =
        new AuthenticateHandler(
            authorizer,
            readHandler,
            authManager.passwordHasher(),
            authManager.tokenIssuer(writeHandler, responseHeaders));
    methodRegistry
        .add(
            AuthGrpc.getAuthenticateMethod(),
            AuthenticateRequest.parser(),
            authenticateHandler::authenticate)
        .add(AuthGrpc.getAuthStatusMethod(), AuthStatusRequest.parser(), this::authStatus)
        .add(AuthGrpc.getUserAddMethod(), AuthUserAddRequest.parser(), this::userAdd)
        .add(AuthGrpc.getUserGetMethod(), AuthUserGetRequest.parser(), this::userGet)
        .add(AuthGrpc.getUserListMethod(), AuthUserListRequest.parser(), this::userList)
        .add(
            AuthGrpc.getUserChangePasswordMethod(),
            AuthUserChangePasswordRequest.parser(),
            this::changePassword)
        .add(AuthGrpc.getRoleGetMethod(), AuthRoleGetRequest.parser(), this::roleGet)
        .add(AuthGrpc.getRoleListMethod(), AuthRoleListRequest.parser(), this::roleList);
    methodRegistry
        .add(
            AuthGrpc.getAuthEnableMethod(),
            AuthEnableRequest.parser(),
            changeHandler(request -> new AuthChange.Enable()))
        .add(
            AuthGrpc.getAuthDisableMethod(),
            AuthDisableRequest.parser(),
            changeHandler(request -> new AuthChange.Disable()))
        .add(
            AuthGrpc.getUserDeleteMethod(),
            AuthUserDeleteRequest.parser(),
            changeHandler(AuthChange.UserDelete::new))
        .add(
            AuthGrpc.getUserGrantRoleMethod(),
            AuthUserGrantRoleRequest.parser(),
            changeHandler(AuthChange.UserGrantRole::new))
        .add(
            AuthGrpc.getUserRevokeRoleMethod(),
            AuthUserRevokeRoleRequest.parser(),
            changeHandler(AuthChange.UserRevokeRole::new))
        .add(
            AuthGrpc.getRoleAddMethod(),
            AuthRoleAddRequest.parser(),
            changeHandler(AuthChange.RoleAdd::new))
        .add(
            AuthGrpc.getRoleDeleteMethod(),
            AuthRoleDeleteRequest.parser(),
            changeHandler(AuthChange.RoleDelete::new))
        .add(
            AuthGrpc.getRoleGrantPermissionMethod(),
            AuthRoleGrantPermissionRequest.parser(),
            changeHandler(AuthChange.RoleGrantPermission::new))
        .add(
            AuthGrpc.getRoleRevokePermissionMethod(),
            AuthRoleRevokePermissionRequest.parser(),
            changeHandler(AuthChange.RoleRevokePermission::new));
  }

  private <ReqT> RequestHandler<ReqT> changeHandler(Function<ReqT, AuthChange> change) {
    return (request, responder) ->
        writeHandler.propose(new Command.Auth(change.apply(request)), responder);
  }

  private void userAdd(AuthUserAddRequest request, Responder responder) {
    AuthUserAddRequest withoutPassword =
        request.toBuilder().clearPassword().clearHashedPassword().build();
    if (request.getOptions().getNoPassword()) {
      this.<AuthUserAddRequest>changeHandler(AuthChange.UserAdd::new)
          .handle(withoutPassword, responder);
      return;
    }
    proposeWithPasswordHash(
        request.getPassword(),
        responder,
        hash ->
            new AuthChange.UserAdd(withoutPassword.toBuilder().setHashedPassword(hash).build()));
  }

  /**
   * As in etcd, a request without a password carries the new hash itself. If that is empty too, no
   * password matches it, not even the empty one.
   */
  private void changePassword(AuthUserChangePasswordRequest request, Responder responder) {
    if (request.getPassword().isEmpty()) {
      this.<AuthUserChangePasswordRequest>changeHandler(AuthChange.UserChangePassword::new)
          .handle(request, responder);
      return;
    }
    AuthUserChangePasswordRequest withoutPassword =
        request.toBuilder().clearPassword().clearHashedPassword().build();
    proposeWithPasswordHash(
        request.getPassword(),
        responder,
        hash ->
            new AuthChange.UserChangePassword(
                withoutPassword.toBuilder().setHashedPassword(hash).build()));
  }

  /**
   * Hashes a password and proposes the change that {@code change} builds from the Base64-encoded
   * hash.
   */
  private void proposeWithPasswordHash(
      String password, Responder responder, Function<String, AuthChange> change) {
    authorizer.authorizeWriteThen(
        responder,
        RequiredPermission.ADMIN,
        authorization -> {
          try {
            authManager
                .passwordHasher()
                .executor()
                .execute(
                    responder.task(
                        () ->
                            ReadHandler.runOrFail(
                                responder, () -> hashAndPropose(password, responder, change))));
          } catch (RejectedExecutionException full) {
            responder.fail(EtcdError.TOO_MANY_REQUESTS);
          }
        });
  }

  /** Hashes the password and proposes the change. Runs on a password hashing thread. */
  private void hashAndPropose(
      String password, Responder responder, Function<String, AuthChange> change) {
    if (!PasswordHasher.isWithinLengthLimit(password)) {
      responder.fail(Status.UNKNOWN.withDescription("bcrypt: password length exceeds 72 bytes"));
      return;
    }
    String hash =
        Base64.getEncoder()
            .encodeToString(authManager.passwordHasher().hash(password).toByteArray());
    writeHandler.propose(new Command.Auth(change.apply(hash)), responder);
  }

  private void authStatus(AuthStatusRequest request, Responder responder) {
    query(
        responder,
        RequiredPermission.NONE,
        (state, revision) ->
            responder.sendAndClose(
                CompositeMessage.of(
                    AuthStatusResponse.newBuilder()
                        .setHeader(responseHeaders.build(revision))
                        .setEnabled(state.isEnabled())
                        .setAuthRevision(state.revision())
                        .build())));
  }

  private void userGet(AuthUserGetRequest request, Responder responder) {
    query(
        responder,
        permissionChecker -> permissionChecker.checkUserGet(request.getName()),
        (state, revision) -> {
          User user = state.user(request.getName());
          if (user == null) {
            responder.fail(EtcdError.USER_NOT_FOUND);
            return;
          }
          responder.sendAndClose(
              CompositeMessage.of(
                  AuthUserGetResponse.newBuilder()
                      .setHeader(responseHeaders.build(revision))
                      .addAllRoles(user.getRolesList())
                      .build()));
        });
  }

  private void userList(AuthUserListRequest request, Responder responder) {
    query(
        responder,
        RequiredPermission.ADMIN,
        (state, revision) ->
            responder.sendAndClose(
                CompositeMessage.of(
                    AuthUserListResponse.newBuilder()
                        .setHeader(responseHeaders.build(revision))
                        .addAllUsers(state.userNames())
                        .build())));
  }

  private void roleGet(AuthRoleGetRequest request, Responder responder) {
    query(
        responder,
        permissionChecker -> permissionChecker.checkRoleGet(request.getRole()),
        (state, revision) -> {
          Role role = state.role(request.getRole());
          if (role == null) {
            responder.fail(EtcdError.ROLE_NOT_FOUND);
            return;
          }
          AuthRoleGetResponse.Builder response =
              AuthRoleGetResponse.newBuilder().setHeader(responseHeaders.build(revision));
          if (request.getRole().equals(AuthState.ROOT)) {
            response.addPerm(ROOT_PERMISSION);
          } else {
            response.addAllPerm(role.getKeyPermissionList());
          }
          responder.sendAndClose(CompositeMessage.of(response.build()));
        });
  }

  private void roleList(AuthRoleListRequest request, Responder responder) {
    query(
        responder,
        RequiredPermission.ADMIN,
        (state, revision) ->
            responder.sendAndClose(
                CompositeMessage.of(
                    AuthRoleListResponse.newBuilder()
                        .setHeader(responseHeaders.build(revision))
                        .addAllRoles(state.roleNames())
                        .build())));
  }

  /** Runs a linearizable query against the same auth state that authorized it. */
  private void query(Responder responder, RequiredPermission required, AuthQuery query) {
    readHandler.afterReadBarrier(
        true,
        readExecutors.shortReads(),
        responder,
        () -> {
          AuthorizationResult authorization = authorizer.authorize(responder, required);
          if (authorization.rejection() != null) {
            responder.fail(authorization.rejection());
          } else {
            query.respond(authorization.state(), readHandler.revision());
          }
        });
  }

  @FunctionalInterface
  private interface AuthQuery {
    void respond(AuthState state, long revision);
  }
}
