package io.tidemark.ctl.command.auth;

import io.tidemark.api.authpb.UserAddOptions;
import io.tidemark.api.etcdserverpb.AuthRoleGetRequest;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserAddResponse;
import io.tidemark.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.tidemark.api.etcdserverpb.AuthUserChangePasswordResponse;
import io.tidemark.api.etcdserverpb.AuthUserDeleteRequest;
import io.tidemark.api.etcdserverpb.AuthUserDeleteResponse;
import io.tidemark.api.etcdserverpb.AuthUserGetRequest;
import io.tidemark.api.etcdserverpb.AuthUserGetResponse;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleResponse;
import io.tidemark.api.etcdserverpb.AuthUserListRequest;
import io.tidemark.api.etcdserverpb.AuthUserListResponse;
import io.tidemark.api.etcdserverpb.AuthUserRevokeRoleRequest;
import io.tidemark.api.etcdserverpb.AuthUserRevokeRoleResponse;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.Printer;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code user add|delete|get|list|passwd|grant-role|revoke-role} commands. */
@Command(name = "user", description = "Manage users.")
public final class UserCommand {
  private UserCommand() {}

  public static CommandLine group(CliContext context) {
    return new CommandLine(new UserCommand())
        .addSubcommand(new UserAddCommand(context))
        .addSubcommand(new UserDeleteCommand(context))
        .addSubcommand(new UserGetCommand(context))
        .addSubcommand(new UserListCommand(context))
        .addSubcommand(new UserChangePasswordCommand(context))
        .addSubcommand(new UserGrantRoleCommand(context))
        .addSubcommand(new UserRevokeRoleCommand(context));
  }

  @Command(
      name = "add",
      customSynopsis = "${COMMAND-FULL-NAME} [OPTIONS] USER[:PASSWORD]",
      description = "Add a user.")
  static final class UserAddCommand extends AbstractAuthCommand {
    @Option(
        names = "--interactive",
        fallbackValue = "true",
        description = "If false, read the password from standard input instead of prompting.")
    boolean interactive = true;

    @Option(names = "--new-user-password", description = "Password of the new user.")
    String password = "";

    @Option(
        names = "--no-password",
        description = "Create a user without a password (client certificate authentication only).")
    boolean noPassword;

    UserAddCommand(CliContext context) {
      super(context, 1, 1, "user add command requires user name as its argument");
    }

    @Override
    void run(StubFactory stubFactory, Printer printer) {
      String name = arg(0);
      String effectivePassword = password;
      int colon = name.indexOf(':');
      if (!noPassword && effectivePassword.isEmpty()) {
        if (colon >= 0) {
          effectivePassword = name.substring(colon + 1);
          name = name.substring(0, colon);
        } else {
          effectivePassword = PasswordPrompt.read(context, name, interactive);
        }
        if (name.isEmpty()) {
          throw CommandException.badArguments("empty user name is not allowed");
        }
      }
      AuthUserAddResponse response =
          stubFactory
              .auth()
              .userAdd(
                  AuthUserAddRequest.newBuilder()
                      .setName(name)
                      .setPassword(effectivePassword)
                      .setOptions(UserAddOptions.newBuilder().setNoPassword(noPassword))
                      .build());
      printer.authChange(response, response.getHeader(), "User " + name + " created");
    }
  }

  @Command(
      name = "delete",
      customSynopsis = "${COMMAND-FULL-NAME} [OPTIONS] USER",
      description = "Delete a user.")
  static final class UserDeleteCommand extends AbstractAuthCommand {
    UserDeleteCommand(CliContext context) {
      super(context, 1, 1, "user delete command requires user name as its argument");
    }

    @Override
    void run(StubFactory stubFactory, Printer printer) {
      AuthUserDeleteResponse response =
          stubFactory.auth().userDelete(AuthUserDeleteRequest.newBuilder().setName(arg(0)).build());
      printer.authChange(response, response.getHeader(), "User " + arg(0) + " deleted");
    }
  }

  @Command(
      name = "get",
      customSynopsis = "${COMMAND-FULL-NAME} [OPTIONS] USER",
      description = "Show the roles of a user.")
  static final class UserGetCommand extends AbstractAuthCommand {
    @Option(names = "--detail", description = "Also show the permissions of the user's roles.")
    boolean detail;

    UserGetCommand(CliContext context) {
      super(context, 1, 1, "user get command requires user name as its argument");
    }

    @Override
    void run(StubFactory stubFactory, Printer printer) {
      AuthUserGetResponse response =
          stubFactory.auth().userGet(AuthUserGetRequest.newBuilder().setName(arg(0)).build());
      if (!detail) {
        printer.userGet(response, arg(0));
        return;
      }
      context.out().print("User: " + arg(0) + "\n");
      for (String role : response.getRolesList()) {
        context.out().print("\n");
        printer.roleGet(
            stubFactory.auth().roleGet(AuthRoleGetRequest.newBuilder().setRole(role).build()),
            role);
      }
    }
  }

  @Command(name = "list", description = "List all users.")
  static final class UserListCommand extends AbstractAuthCommand {
    UserListCommand(CliContext context) {
      super(context, 0, 0, "user list command requires no arguments");
    }

    @Override
    void run(StubFactory stubFactory, Printer printer) {
      AuthUserListResponse response =
          stubFactory.auth().userList(AuthUserListRequest.getDefaultInstance());
      printer.nameList(response, response.getHeader(), "Users", response.getUsersList());
    }
  }

  @Command(
      name = "passwd",
      customSynopsis = "${COMMAND-FULL-NAME} [OPTIONS] USER",
      description = "Change the password of a user.")
  static final class UserChangePasswordCommand extends AbstractAuthCommand {
    @Option(
        names = "--interactive",
        fallbackValue = "true",
        description = "If false, read the password from standard input instead of prompting.")
    boolean interactive = true;

    UserChangePasswordCommand(CliContext context) {
      super(context, 1, 1, "user passwd command requires user name as its argument");
    }

    @Override
    void run(StubFactory stubFactory, Printer printer) {
      AuthUserChangePasswordResponse response =
          stubFactory
              .auth()
              .userChangePassword(
                  AuthUserChangePasswordRequest.newBuilder()
                      .setName(arg(0))
                      .setPassword(PasswordPrompt.read(context, arg(0), interactive))
                      .build());
      printer.authChange(response, response.getHeader(), "Password updated");
    }
  }

  @Command(
      name = "grant-role",
      customSynopsis = "${COMMAND-FULL-NAME} [OPTIONS] USER ROLE",
      description = "Grant a role to a user.")
  static final class UserGrantRoleCommand extends AbstractAuthCommand {
    UserGrantRoleCommand(CliContext context) {
      super(context, 2, 2, "user grant command requires user name and role name as its argument");
    }

    @Override
    void run(StubFactory stubFactory, Printer printer) {
      AuthUserGrantRoleResponse response =
          stubFactory
              .auth()
              .userGrantRole(
                  AuthUserGrantRoleRequest.newBuilder().setUser(arg(0)).setRole(arg(1)).build());
      printer.authChange(
          response, response.getHeader(), "Role " + arg(1) + " is granted to user " + arg(0));
    }
  }

  @Command(
      name = "revoke-role",
      customSynopsis = "${COMMAND-FULL-NAME} [OPTIONS] USER ROLE",
      description = "Revoke a role from a user.")
  static final class UserRevokeRoleCommand extends AbstractAuthCommand {
    UserRevokeRoleCommand(CliContext context) {
      super(context, 2, 2, "user revoke-role requires user name and role name as its argument");
    }

    @Override
    void run(StubFactory stubFactory, Printer printer) {
      AuthUserRevokeRoleResponse response =
          stubFactory
              .auth()
              .userRevokeRole(
                  AuthUserRevokeRoleRequest.newBuilder().setName(arg(0)).setRole(arg(1)).build());
      printer.authChange(
          response, response.getHeader(), "Role " + arg(1) + " is revoked from user " + arg(0));
    }
  }
}
