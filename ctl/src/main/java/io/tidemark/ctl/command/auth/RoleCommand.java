package io.tidemark.ctl.command.auth;

import static io.tidemark.ctl.command.auth.AuthArguments.USAGE;

import com.google.protobuf.ByteString;
import io.tidemark.api.authpb.Permission;
import io.tidemark.api.etcdserverpb.AuthRoleAddRequest;
import io.tidemark.api.etcdserverpb.AuthRoleDeleteRequest;
import io.tidemark.api.etcdserverpb.AuthRoleGetRequest;
import io.tidemark.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.tidemark.api.etcdserverpb.AuthRoleListRequest;
import io.tidemark.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.KeyRangeArgument;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.output.Printer;
import io.tidemark.mvcc.model.KeyRange;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code role add|delete|get|list|grant-permission|revoke-permission} commands. */
@Command(name = "role", description = "Manage roles.")
public final class RoleCommand extends CliCommand {
  /** The options that turn a key into a range. */
  static final class RangeOptions {
    @Option(names = "--prefix", description = "Apply to all keys with the prefix KEY.")
    boolean prefix;

    @Option(names = "--from-key", description = "Apply to all keys greater than or equal to KEY.")
    boolean fromKey;

    /** As in etcdctl, an empty key stands for the lowest key. */
    KeyRange range(String key, String end) {
      return KeyRangeArgument.of(key.isEmpty() && !prefix ? "\0" : key, end, prefix, fromKey);
    }
  }

  @Command(customSynopsis = USAGE + "ROLE", description = "Add a role.")
  void add(@Mixin AuthArguments args) {
    args.require(1, 1, "role add command requires role name as its argument");
    var request = AuthRoleAddRequest.newBuilder().setName(args.get(0)).build();
    Printer printer = context().printer();
    var response = context().call(connection -> connection.auth().roleAdd(request));
    printer.authChange(response, "Role " + args.get(0) + " created");
  }

  @Command(customSynopsis = USAGE + "ROLE", description = "Delete a role.")
  void delete(@Mixin AuthArguments args) {
    args.require(1, 1, "role delete command requires role name as its argument");
    var request = AuthRoleDeleteRequest.newBuilder().setRole(args.get(0)).build();
    Printer printer = context().printer();
    var response = context().call(connection -> connection.auth().roleDelete(request));
    printer.authChange(response, "Role " + args.get(0) + " deleted");
  }

  @Command(customSynopsis = USAGE + "ROLE", description = "Show the permissions of a role.")
  void get(@Mixin AuthArguments args) {
    args.require(1, 1, "role get command requires role name as its argument");
    var request = AuthRoleGetRequest.newBuilder().setRole(args.get(0)).build();
    Printer printer = context().printer();
    printer.roleGet(context().call(connection -> connection.auth().roleGet(request)), args.get(0));
  }

  @Command(description = "List all roles.")
  void list(@Mixin AuthArguments args) {
    args.require(0, 0, "role list command requires no arguments");
    var request = AuthRoleListRequest.getDefaultInstance();
    Printer printer = context().printer();
    var response = context().call(connection -> connection.auth().roleList(request));
    printer.nameList(response, response.getRolesList());
  }

  @Command(
      name = "grant-permission",
      customSynopsis = USAGE + "ROLE read|write|readwrite KEY [END]",
      description = "Grant a permission to a role.")
  void grantPermission(@Mixin AuthArguments args, @Mixin RangeOptions options) {
    args.require(
        3,
        4,
        "role grant command requires role name, permission type, and key [endkey] as its argument");
    Permission.Type type =
        switch (args.get(1).toLowerCase(Locale.ROOT)) {
          case "read" -> Permission.Type.READ;
          case "write" -> Permission.Type.WRITE;
          case "readwrite" -> Permission.Type.READWRITE;
          default -> throw CommandException.badArguments("invalid permission type: " + args.get(1));
        };
    KeyRange range = options.range(args.get(2), args.get(3));
    Permission.Builder permission =
        Permission.newBuilder().setPermType(type).setKey(range.key()).setRangeEnd(range.rangeEnd());
    var request =
        AuthRoleGrantPermissionRequest.newBuilder()
            .setName(args.get(0))
            .setPerm(permission)
            .build();
    Printer printer = context().printer();
    var response = context().call(connection -> connection.auth().roleGrantPermission(request));
    printer.authChange(response, "Role " + args.get(0) + " updated");
  }

  @Command(
      name = "revoke-permission",
      customSynopsis = USAGE + "ROLE KEY [END]",
      description = "Revoke a permission from a role.")
  void revokePermission(@Mixin AuthArguments args, @Mixin RangeOptions options) {
    args.require(
        2, 3, "role revoke-permission command requires role name and key [endkey] as its argument");
    KeyRange range = options.range(args.get(1), args.get(2));
    var request =
        AuthRoleRevokePermissionRequest.newBuilder()
            .setRole(args.get(0))
            .setKey(range.key())
            .setRangeEnd(range.rangeEnd())
            .build();
    String keys =
        (range.isSingle() ? "key " : "range ")
            + KeyRangeArgument.format(ByteString.copyFromUtf8(args.get(1)), range.rangeEnd());
    Printer printer = context().printer();
    var response = context().call(connection -> connection.auth().roleRevokePermission(request));
    printer.authChange(response, "Permission of " + keys + " is revoked from role " + args.get(0));
  }
}
