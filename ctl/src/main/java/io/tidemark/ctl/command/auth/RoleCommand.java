package io.tidemark.ctl.command.auth;

import io.tidemark.api.authpb.Permission;
import io.tidemark.api.etcdserverpb.AuthRoleAddRequest;
import io.tidemark.api.etcdserverpb.AuthRoleAddResponse;
import io.tidemark.api.etcdserverpb.AuthRoleDeleteRequest;
import io.tidemark.api.etcdserverpb.AuthRoleDeleteResponse;
import io.tidemark.api.etcdserverpb.AuthRoleGetRequest;
import io.tidemark.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.tidemark.api.etcdserverpb.AuthRoleGrantPermissionResponse;
import io.tidemark.api.etcdserverpb.AuthRoleListRequest;
import io.tidemark.api.etcdserverpb.AuthRoleListResponse;
import io.tidemark.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.tidemark.api.etcdserverpb.AuthRoleRevokePermissionResponse;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.KeyRangeArgument;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.Printer;
import io.tidemark.mvcc.model.KeyRange;
import java.util.Locale;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code role add|delete|get|list|grant-permission|revoke-permission} commands. */
@Command(name = "role", description = "Manage roles.")
public final class RoleCommand {
  private RoleCommand() {}

  public static CommandLine group(CliContext context) {
    return new CommandLine(new RoleCommand())
        .addSubcommand(new RoleAddCommand(context))
        .addSubcommand(new RoleDeleteCommand(context))
        .addSubcommand(new RoleGetCommand(context))
        .addSubcommand(new RoleListCommand(context))
        .addSubcommand(new RoleGrantPermissionCommand(context))
        .addSubcommand(new RoleRevokePermissionCommand(context));
  }

  @Command(
      name = "add",
      customSynopsis = "${COMMAND-FULL-NAME} [OPTIONS] ROLE",
      description = "Add a role.")
  static final class RoleAddCommand extends AbstractAuthCommand {
    RoleAddCommand(CliContext context) {
      super(context, 1, 1, "role add command requires role name as its argument");
    }

    @Override
    void run(StubFactory stubFactory, Printer printer) {
      AuthRoleAddResponse response =
          stubFactory.auth().roleAdd(AuthRoleAddRequest.newBuilder().setName(arg(0)).build());
      printer.authChange(response, response.getHeader(), "Role " + arg(0) + " created");
    }
  }

  @Command(
      name = "delete",
      customSynopsis = "${COMMAND-FULL-NAME} [OPTIONS] ROLE",
      description = "Delete a role.")
  static final class RoleDeleteCommand extends AbstractAuthCommand {
    RoleDeleteCommand(CliContext context) {
      super(context, 1, 1, "role delete command requires role name as its argument");
    }

    @Override
    void run(StubFactory stubFactory, Printer printer) {
      AuthRoleDeleteResponse response =
          stubFactory.auth().roleDelete(AuthRoleDeleteRequest.newBuilder().setRole(arg(0)).build());
      printer.authChange(response, response.getHeader(), "Role " + arg(0) + " deleted");
    }
  }

  @Command(
      name = "get",
      customSynopsis = "${COMMAND-FULL-NAME} [OPTIONS] ROLE",
      description = "Show the permissions of a role.")
  static final class RoleGetCommand extends AbstractAuthCommand {
    RoleGetCommand(CliContext context) {
      super(context, 1, 1, "role get command requires role name as its argument");
    }

    @Override
    void run(StubFactory stubFactory, Printer printer) {
      printer.roleGet(
          stubFactory.auth().roleGet(AuthRoleGetRequest.newBuilder().setRole(arg(0)).build()),
          arg(0));
    }
  }

  @Command(name = "list", description = "List all roles.")
  static final class RoleListCommand extends AbstractAuthCommand {
    RoleListCommand(CliContext context) {
      super(context, 0, 0, "role list command requires no arguments");
    }

    @Override
    void run(StubFactory stubFactory, Printer printer) {
      AuthRoleListResponse response =
          stubFactory.auth().roleList(AuthRoleListRequest.getDefaultInstance());
      printer.nameList(response, response.getHeader(), "Roles", response.getRolesList());
    }
  }

  @Command(
      name = "grant-permission",
      customSynopsis = "${COMMAND-FULL-NAME} [OPTIONS] ROLE read|write|readwrite KEY [END]",
      description = "Grant a permission to a role.")
  static final class RoleGrantPermissionCommand extends AbstractAuthCommand {
    @Option(names = "--prefix", description = "Apply to all keys with the prefix KEY.")
    boolean prefix;

    @Option(names = "--from-key", description = "Apply to all keys greater than or equal to KEY.")
    boolean fromKey;

    RoleGrantPermissionCommand(CliContext context) {
      super(
          context,
          3,
          4,
          "role grant command requires role name, permission type, and key [endkey] as its"
              + " argument");
    }

    @Override
    void validateArgs() {
      var type = parsePermissionType(arg(1));
      var range = range();
    }

    private KeyRange range() {
      return KeyRangeArgument.of(arg(2), arg(3), prefix, fromKey);
    }

    private static Permission.Type parsePermissionType(String arg) {
      return switch (arg.toLowerCase(Locale.ROOT)) {
        case "read" -> Permission.Type.READ;
        case "write" -> Permission.Type.WRITE;
        case "readwrite" -> Permission.Type.READWRITE;
        default -> throw CommandException.badArguments("invalid permission type: " + arg);
      };
    }

    @Override
    void run(StubFactory stubFactory, Printer printer) {
      KeyRange range = range();
      AuthRoleGrantPermissionResponse response =
          stubFactory
              .auth()
              .roleGrantPermission(
                  AuthRoleGrantPermissionRequest.newBuilder()
                      .setName(arg(0))
                      .setPerm(
                          Permission.newBuilder()
                              .setPermType(parsePermissionType(arg(1)))
                              .setKey(range.key())
                              .setRangeEnd(range.rangeEnd()))
                      .build());
      printer.authChange(response, response.getHeader(), "Role " + arg(0) + " updated");
    }
  }

  @Command(
      name = "revoke-permission",
      customSynopsis = "${COMMAND-FULL-NAME} [OPTIONS] ROLE KEY [END]",
      description = "Revoke a permission from a role.")
  static final class RoleRevokePermissionCommand extends AbstractAuthCommand {
    @Option(names = "--prefix", description = "Apply to all keys with the prefix KEY.")
    boolean prefix;

    @Option(names = "--from-key", description = "Apply to all keys greater than or equal to KEY.")
    boolean fromKey;

    RoleRevokePermissionCommand(CliContext context) {
      super(
          context,
          2,
          3,
          "role revoke-permission command requires role name and key [endkey] as its argument");
    }

    @Override
    void validateArgs() {
      var range = range();
    }

    private KeyRange range() {
      return KeyRangeArgument.of(arg(1), arg(2), prefix, fromKey);
    }

    @Override
    void run(StubFactory stubFactory, Printer printer) {
      KeyRange range = range();
      AuthRoleRevokePermissionResponse response =
          stubFactory
              .auth()
              .roleRevokePermission(
                  AuthRoleRevokePermissionRequest.newBuilder()
                      .setRole(arg(0))
                      .setKey(range.key())
                      .setRangeEnd(range.rangeEnd())
                      .build());
      String kind = range.isSingle() ? "key " : "range ";
      printer.authChange(
          response,
          response.getHeader(),
          "Permission of "
              + kind
              + KeyRangeArgument.format(range.key(), range.rangeEnd())
              + " is revoked from role "
              + arg(0));
    }
  }
}
