package io.tidemark.ctl.command.auth;

import static io.tidemark.ctl.command.auth.AuthArguments.USAGE;

import io.tidemark.api.etcdserverpb.AuthRoleGetRequest;
import io.tidemark.api.etcdserverpb.AuthUserAddRequest;
import io.tidemark.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.tidemark.api.etcdserverpb.AuthUserDeleteRequest;
import io.tidemark.api.etcdserverpb.AuthUserGetRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.api.etcdserverpb.AuthUserListRequest;
import io.tidemark.api.etcdserverpb.AuthUserRevokeRoleRequest;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.output.Printer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code user add|delete|get|list|passwd|grant-role|revoke-role} commands. */
@Command(name = "user", description = "Manage users.")
public final class UserCommand extends CliCommand {
  @Command(customSynopsis = USAGE + "USER[:PASSWORD]", description = "Add a user.")
  void add(
      @Mixin AuthArguments args,
      @Mixin PasswordPrompt prompt,
      @Option(
              names = "--new-user-password",
              paramLabel = "<password>",
              defaultValue = "",
              description = "Password of the new user.")
          String password,
      @Option(
              names = "--no-password",
              description =
                  "Create a user without a password (client certificate authentication only).")
          boolean noPassword) {
    args.require(1, 1, "user add command requires user name as its argument");
    Printer printer = context().printer();
    String name = args.get(0);
    var request = AuthUserAddRequest.newBuilder().setPassword(password);
    request.getOptionsBuilder().setNoPassword(noPassword);
    int colon = name.indexOf(':');
    if (!noPassword && password.isEmpty()) {
      request.setPassword(colon < 0 ? prompt.read(context(), name) : name.substring(colon + 1));
      name = colon < 0 ? name : name.substring(0, colon);
      if (name.isEmpty()) {
        throw CommandException.badArguments("empty user name is not allowed");
      }
    }
    request.setName(name);
    var response = context().call(connection -> connection.auth().userAdd(request.build()));
    printer.authChange(response, "User " + name + " created");
  }

  @Command(customSynopsis = USAGE + "USER", description = "Delete a user.")
  void delete(@Mixin AuthArguments args) {
    args.require(1, 1, "user delete command requires user name as its argument");
    var request = AuthUserDeleteRequest.newBuilder().setName(args.get(0)).build();
    Printer printer = context().printer();
    var response = context().call(connection -> connection.auth().userDelete(request));
    printer.authChange(response, "User " + args.get(0) + " deleted");
  }

  @Command(customSynopsis = USAGE + "USER", description = "Show the roles of a user.")
  void get(
      @Mixin AuthArguments args,
      @Option(names = "--detail", description = "Also show the permissions of the user's roles.")
          boolean detail) {
    args.require(1, 1, "user get command requires user name as its argument");
    Printer printer = context().printer();
    try (ClusterConnection connection = context().connect()) {
      var response =
          connection.auth().userGet(AuthUserGetRequest.newBuilder().setName(args.get(0)).build());
      if (!detail) {
        printer.userGet(response, args.get(0));
        return;
      }
      out().println("User: " + args.get(0));
      for (String role : response.getRolesList()) {
        out().print("\n");
        printer.roleGet(
            connection.auth().roleGet(AuthRoleGetRequest.newBuilder().setRole(role).build()), role);
      }
    }
  }

  @Command(description = "List all users.")
  void list(@Mixin AuthArguments args) {
    args.require(0, 0, "user list command requires no arguments");
    var request = AuthUserListRequest.getDefaultInstance();
    Printer printer = context().printer();
    var response = context().call(connection -> connection.auth().userList(request));
    printer.nameList(response, response.getUsersList());
  }

  @Command(customSynopsis = USAGE + "USER", description = "Change the password of a user.")
  void passwd(@Mixin AuthArguments args, @Mixin PasswordPrompt prompt) {
    args.require(1, 1, "user passwd command requires user name as its argument");
    Printer printer = context().printer();
    var request = AuthUserChangePasswordRequest.newBuilder().setName(args.get(0));
    request.setPassword(prompt.read(context(), args.get(0)));
    var response =
        context().call(connection -> connection.auth().userChangePassword(request.build()));
    printer.authChange(response, "Password updated");
  }

  @Command(
      name = "grant-role",
      customSynopsis = USAGE + "USER ROLE",
      description = "Grant a role to a user.")
  void grantRole(@Mixin AuthArguments args) {
    args.require(2, 2, "user grant command requires user name and role name as its argument");
    var request =
        AuthUserGrantRoleRequest.newBuilder().setUser(args.get(0)).setRole(args.get(1)).build();
    Printer printer = context().printer();
    var response = context().call(connection -> connection.auth().userGrantRole(request));
    printer.authChange(response, "Role " + args.get(1) + " is granted to user " + args.get(0));
  }

  @Command(
      name = "revoke-role",
      customSynopsis = USAGE + "USER ROLE",
      description = "Revoke a role from a user.")
  void revokeRole(@Mixin AuthArguments args) {
    args.require(2, 2, "user revoke-role requires user name and role name as its argument");
    var request =
        AuthUserRevokeRoleRequest.newBuilder().setName(args.get(0)).setRole(args.get(1)).build();
    Printer printer = context().printer();
    var response = context().call(connection -> connection.auth().userRevokeRole(request));
    printer.authChange(response, "Role " + args.get(1) + " is revoked from user " + args.get(0));
  }
}
