package io.tidemark.ctl.command.auth;

import io.grpc.StatusRuntimeException;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthDisableRequest;
import io.tidemark.api.etcdserverpb.AuthEnableRequest;
import io.tidemark.api.etcdserverpb.AuthRoleAddRequest;
import io.tidemark.api.etcdserverpb.AuthStatusRequest;
import io.tidemark.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.Printer;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** {@code auth enable|disable|status}. */
@Command(name = "auth", description = "Turn authentication on or off.")
public final class AuthCommand {
  private static final String ROOT = "root";

  private AuthCommand() {}

  public static CommandLine group(CliContext session) {
    return new CommandLine(new AuthCommand())
        .addSubcommand(new EnableCommand(session))
        .addSubcommand(new DisableCommand(session))
        .addSubcommand(new StatusCommand(session));
  }

  @Command(name = "enable", description = "From now on everybody needs rights.")
  static final class EnableCommand extends AbstractAuthCommand {
    EnableCommand(CliContext session) {
      super(session, 0, 0, "auth enable command does not accept any arguments");
    }

    /** As etcdctl: a root user without the root role gets it. */
    @Override
    void run(StubFactory stubs, Printer printer) {
      try {
        enable(stubs);
      } catch (StatusRuntimeException refused) {
        if (!is(EtcdError.ROOT_ROLE_NOT_EXIST, refused)) {
          throw refused;
        }
        addRootRole(stubs);
        var granted =
            stubs
                .auth()
                .userGrantRole(
                    AuthUserGrantRoleRequest.newBuilder().setUser(ROOT).setRole(ROOT).build());
        enable(stubs);
      }
      session.out().print("Authentication Enabled\n");
    }

    private static void enable(StubFactory stubs) {
      var enabled = stubs.auth().authEnable(AuthEnableRequest.getDefaultInstance());
    }

    private static void addRootRole(StubFactory stubs) {
      try {
        var added = stubs.auth().roleAdd(AuthRoleAddRequest.newBuilder().setName(ROOT).build());
      } catch (StatusRuntimeException refused) {
        if (!is(EtcdError.ROLE_ALREADY_EXIST, refused)) {
          throw refused;
        }
      }
    }

    private static boolean is(EtcdError error, StatusRuntimeException refused) {
      return error.message().equals(refused.getStatus().getDescription());
    }
  }

  @Command(name = "disable", description = "From now on everybody may do everything.")
  static final class DisableCommand extends AbstractAuthCommand {
    DisableCommand(CliContext session) {
      super(session, 0, 0, "auth disable command does not accept any arguments");
    }

    @Override
    void run(StubFactory stubs, Printer printer) {
      var disabled = stubs.auth().authDisable(AuthDisableRequest.getDefaultInstance());
      session.out().print("Authentication Disabled\n");
    }
  }

  @Command(name = "status", description = "Whether authentication is on.")
  static final class StatusCommand extends AbstractAuthCommand {
    StatusCommand(CliContext session) {
      super(session, 0, 0, "auth status command does not accept any arguments");
    }

    @Override
    void run(StubFactory stubs, Printer printer) {
      printer.authStatus(stubs.auth().authStatus(AuthStatusRequest.getDefaultInstance()));
    }
  }
}
