package io.tidemark.server.service.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.Status;
import io.tidemark.api.authpb.Permission;
import io.tidemark.api.authpb.Role;
import io.tidemark.api.authpb.User;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.AuthRoleGetRequest;
import io.tidemark.api.etcdserverpb.AuthRoleGetResponse;
import io.tidemark.api.etcdserverpb.AuthRoleListRequest;
import io.tidemark.api.etcdserverpb.AuthRoleListResponse;
import io.tidemark.api.etcdserverpb.AuthStatusRequest;
import io.tidemark.api.etcdserverpb.AuthStatusResponse;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.tidemark.api.etcdserverpb.AuthUserGetRequest;
import io.tidemark.api.etcdserverpb.AuthUserGetResponse;
import io.tidemark.api.etcdserverpb.AuthUserListRequest;
import io.tidemark.api.etcdserverpb.AuthUserListResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.server.request.AuthorizationResult;
import io.tidemark.server.request.ReadCall;
import io.tidemark.server.request.RequiredPermission;
import io.tidemark.server.request.ServiceContext;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RequestHandler;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.auth.AuthState;
import io.tidemark.statemachine.command.Command;
import java.util.Base64;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code etcdserverpb.Auth}. Changes are proposed to Raft; queries are served from this
 * member's state after a read barrier. A password is hashed before it is proposed, and only after
 * the client has been authorized to set it.
 *
 * @param authManager provides the configured password hasher and token provider
 */
public record AuthService(ServiceContext context, AuthenticationManager authManager) {
  private static final Permission ROOT_PERMISSION =
      Permission.newBuilder()
          .setPermType(Permission.Type.READWRITE)
          .setRangeEnd(ByteString.copyFrom(new byte[1]))
          .build();

  public void register(MethodRegistry methodRegistry) {
    AuthenticateHandler authenticateHandler =
        new AuthenticateHandler(
            context, authManager.passwordHasher(), authManager.tokenIssuer(context));
    methodRegistry
        .add(AuthGrpc.getAuthenticateMethod(), authenticateHandler::authenticate)
        .add(AuthGrpc.getAuthStatusMethod(), this::authStatus)
        .add(AuthGrpc.getUserAddMethod(), this::userAdd)
        .add(AuthGrpc.getUserGetMethod(), this::userGet)
        .add(AuthGrpc.getUserListMethod(), this::userList)
        .add(AuthGrpc.getUserChangePasswordMethod(), this::changePassword)
        .add(AuthGrpc.getRoleGetMethod(), this::roleGet)
        .add(AuthGrpc.getRoleListMethod(), this::roleList)
        .add(
            AuthGrpc.getAuthEnableMethod(),
            changeHandler(InternalRaftRequest.Builder::setAuthEnable))
        .add(
            AuthGrpc.getAuthDisableMethod(),
            changeHandler(InternalRaftRequest.Builder::setAuthDisable))
        .add(
            AuthGrpc.getUserDeleteMethod(),
            changeHandler(InternalRaftRequest.Builder::setUserDelete))
        .add(
            AuthGrpc.getUserGrantRoleMethod(),
            changeHandler(InternalRaftRequest.Builder::setUserGrantRole))
        .add(
            AuthGrpc.getUserRevokeRoleMethod(),
            changeHandler(InternalRaftRequest.Builder::setUserRevokeRole))
        .add(AuthGrpc.getRoleAddMethod(), changeHandler(InternalRaftRequest.Builder::setRoleAdd))
        .add(
            AuthGrpc.getRoleDeleteMethod(),
            changeHandler(InternalRaftRequest.Builder::setRoleDelete))
        .add(
            AuthGrpc.getRoleGrantPermissionMethod(),
            changeHandler(InternalRaftRequest.Builder::setRoleGrantPermission))
        .add(
            AuthGrpc.getRoleRevokePermissionMethod(),
            changeHandler(InternalRaftRequest.Builder::setRoleRevokePermission));
  }

  private <ReqT> RequestHandler<ReqT> changeHandler(
      BiFunction<InternalRaftRequest.Builder, ReqT, InternalRaftRequest.Builder> setKind) {
    return (request, responder) -> propose(Command.of(m -> setKind.apply(m, request)), responder);
  }

  private void propose(Command change, Responder responder) {
    context.writeHandler().propose(change, responder);
  }

  private void userAdd(AuthUserAddRequest request, Responder responder) {
    AuthUserAddRequest withoutPassword =
        request.toBuilder().clearPassword().clearHashedPassword().build();
    if (request.getOptions().getNoPassword()) {
      propose(Command.of(m -> m.setUserAdd(withoutPassword)), responder);
      return;
    }
    proposeWithPasswordHash(
        request.getPassword(),
        responder,
        hash ->
            Command.of(
                m -> m.setUserAdd(withoutPassword.toBuilder().setHashedPassword(hash).build())));
  }

  /**
   * As in etcd, a request without a password carries the new hash itself. If that is empty too, no
   * password matches it, not even the empty one.
   */
  private void changePassword(AuthUserChangePasswordRequest request, Responder responder) {
    if (request.getPassword().isEmpty()) {
      propose(Command.of(m -> m.setUserChangePassword(request)), responder);
      return;
    }
    AuthUserChangePasswordRequest withoutPassword =
        request.toBuilder().clearPassword().clearHashedPassword().build();
    proposeWithPasswordHash(
        request.getPassword(),
        responder,
        hash ->
            Command.of(m ->
                m.setUserChangePassword(
                    withoutPassword.toBuilder().setHashedPassword(hash).build())));
  }

  /**
   * Hashes a password and proposes the change that {@code change} builds from the Base64-encoded
   * hash.
   */
  private void proposeWithPasswordHash(
      String password, Responder responder, Function<String, Command> change) {
    context
        .authorizer()
        .authorizeWriteThen(
            responder,
            RequiredPermission.ADMIN,
            authorization ->
                ReadCall.submit(
                    authManager.passwordHasher().executor(),
                    responder,
                    () -> hashAndPropose(password, responder, change)),
            responder::fail);
  }

  /** Hashes the password and proposes the change. Runs on a password hashing thread. */
  private void hashAndPropose(
      String password, Responder responder, Function<String, Command> change) {
    if (!PasswordHasher.isWithinLengthLimit(password)) {
      responder.fail(Status.UNKNOWN.withDescription("bcrypt: password length exceeds 72 bytes"));
      return;
    }
    String hash =
        Base64.getEncoder()
            .encodeToString(authManager.passwordHasher().hash(password).toByteArray());
    propose(change.apply(hash), responder);
  }

  private void authStatus(AuthStatusRequest request, Responder responder) {
    query(
        responder,
        RequiredPermission.NONE,
        (state, header) ->
            AuthStatusResponse.newBuilder()
                .setHeader(header)
                .setEnabled(state.isEnabled())
                .setAuthRevision(state.revision())
                .build());
  }

  private void userGet(AuthUserGetRequest request, Responder responder) {
    query(
        responder,
        permissionChecker -> permissionChecker.checkUserGet(request.getName()),
        (state, header) -> {
          User user = state.user(request.getName());
          if (user == null) {
            responder.fail(EtcdError.USER_NOT_FOUND);
            return null;
          }
          return AuthUserGetResponse.newBuilder()
              .setHeader(header)
              .addAllRoles(user.getRolesList())
              .build();
        });
  }

  private void userList(AuthUserListRequest request, Responder responder) {
    query(
        responder,
        RequiredPermission.ADMIN,
        (state, header) ->
            AuthUserListResponse.newBuilder()
                .setHeader(header)
                .addAllUsers(state.userNames())
                .build());
  }

  private void roleGet(AuthRoleGetRequest request, Responder responder) {
    query(
        responder,
        permissionChecker -> permissionChecker.checkRoleGet(request.getRole()),
        (state, header) -> {
          Role role = state.role(request.getRole());
          if (role == null) {
            responder.fail(EtcdError.ROLE_NOT_FOUND);
            return null;
          }
          AuthRoleGetResponse.Builder response = AuthRoleGetResponse.newBuilder().setHeader(header);
          if (request.getRole().equals(AuthState.ROOT)) {
            response.addPerm(ROOT_PERMISSION);
          } else {
            response.addAllPerm(role.getKeyPermissionList());
          }
          return response.build();
        });
  }

  private void roleList(AuthRoleListRequest request, Responder responder) {
    query(
        responder,
        RequiredPermission.ADMIN,
        (state, header) ->
            AuthRoleListResponse.newBuilder()
                .setHeader(header)
                .addAllRoles(state.roleNames())
                .build());
  }

  /**
   * Runs a linearizable query against the same auth state that authorized it. The query returns
   * null if it has failed the call.
   */
  private void query(
      Responder responder,
      RequiredPermission required,
      BiFunction<AuthState, ResponseHeader, @Nullable MessageLite> query) {
    context
        .readHandler()
        .afterReadBarrier(
            true,
            context.readExecutors().shortReads(),
            responder,
            () -> {
              AuthorizationResult authorization =
                  context.authorizer().authorize(responder, required);
              if (authorization.rejection() != null) {
                responder.fail(authorization.rejection());
                return;
              }
              MessageLite response =
                  query.apply(authorization.state(), context.header(context.store().revision()));
              if (response != null) {
                responder.sendAndClose(response);
              }
            });
  }
}
