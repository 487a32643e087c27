package io.tidemark.ctl.command.auth;

import io.grpc.StatusRuntimeException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthDisableRequest;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.AuthRoleAddRequest;
import io.tidemark.api.etcdserverpb.AuthStatusRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliCommand;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The {@code auth enable|disable|status} commands. */
@Command(name = "auth", description = "Enable or disable authentication.")
public final class AuthCommand extends CliCommand {
  private static final String ROOT = "root";

  /** Like etcdctl, grants the root role to the root user if necessary. */
  @Command(description = "Enable authentication.")
  void enable(@Mixin AuthArguments args) {
    args.require(0, 0, "auth enable command does not accept any arguments");
    var unused = context().printer(); // rejects an unknown format
    try (ClusterConnection connection = context().connect()) {
      try {
        connection.auth().authEnable(AuthEnableRequest.getDefaultInstance());
      } catch (StatusRuntimeException failure) {
        rethrowUnless(EtcdError.ROOT_ROLE_NOT_EXIST, failure);
        grantRootRole(connection);
        connection.auth().authEnable(AuthEnableRequest.getDefaultInstance());
      }
    }
    out().print("Authentication Enabled\n");
  }

  private static void grantRootRole(ClusterConnection connection) {
    try {
      connection.auth().roleAdd(AuthRoleAddRequest.newBuilder().setName(ROOT).build());
    } catch (StatusRuntimeException failure) {
      rethrowUnless(EtcdError.ROLE_ALREADY_EXIST, failure);
    }
    connection
        .auth()
        .userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(ROOT).setRole(ROOT).build());
  }

  private static void rethrowUnless(EtcdError expected, StatusRuntimeException failure) {
    if (!expected.message().equals(failure.getStatus().getDescription())) {
      throw failure;
    }
  }

  @Command(description = "Disable authentication.")
  void disable(@Mixin AuthArguments args) {
    args.require(0, 0, "auth disable command does not accept any arguments");
    var unused = context().printer(); // rejects an unknown format
    var request = AuthDisableRequest.getDefaultInstance();
    context().call(connection -> connection.auth().authDisable(request));
    out().print("Authentication Disabled\n");
  }

  @Command(description = "Show whether authentication is enabled.")
  void status(@Mixin AuthArguments args) {
    args.require(0, 0, "auth status command does not accept any arguments");
    var request = AuthStatusRequest.getDefaultInstance();
    context()
        .printer()
        .authStatus(context().call(connection -> connection.auth().authStatus(request)));
  }
}
