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

/** The {@code auth enable|disable|status} commands. */
@Command(name = "auth", description = "Enable or disable authentication.")
public final class AuthCommand {
  private static final String ROOT = "root";

  private AuthCommand() {}

  public static CommandLine group(CliContext context) {
    return new CommandLine(new AuthCommand())
        .addSubcommand(new EnableCommand(context))
        .addSubcommand(new DisableCommand(context))
        .addSubcommand(new StatusCommand(context));
  }

  @Command(name = "enable", description = "Enable authentication.")
  static final class EnableCommand extends AbstractAuthCommand {
    EnableCommand(CliContext context) {
      super(context, 0, 0, "auth enable command does not accept any arguments");
    }

    /** Enables authentication. Like etcdctl, grants the root role to the root user if necessary. */
    @Override
    void run(StubFactory stubFactory, Printer printer) {
      try {
        enable(stubFactory);
      } catch (StatusRuntimeException failure) {
        if (!hasError(EtcdError.ROOT_ROLE_NOT_EXIST, failure)) {
          throw failure;
        }
        addRootRole(stubFactory);
        var granted =
            stubFactory
                .auth()
                .userGrantRole(
                    AuthUserGrantRoleRequest.newBuilder().setUser(ROOT).setRole(ROOT).build());
        enable(stubFactory);
      }
      context.out().print("Authentication Enabled\n");
    }

    private static void enable(StubFactory stubFactory) {
      var enabled = stubFactory.auth().authEnable(AuthEnableRequest.getDefaultInstance());
    }

    private static void addRootRole(StubFactory stubFactory) {
      try {
        var added =
            stubFactory.auth().roleAdd(AuthRoleAddRequest.newBuilder().setName(ROOT).build());
      } catch (StatusRuntimeException failure) {
        if (!hasError(EtcdError.ROLE_ALREADY_EXIST, failure)) {
          throw failure;
        }
      }
    }

    private static boolean hasError(EtcdError error, StatusRuntimeException failure) {
      return error.message().equals(failure.getStatus().getDescription());
    }
  }

  @Command(name = "disable", description = "Disable authentication.")
  static final class DisableCommand extends AbstractAuthCommand {
    DisableCommand(CliContext context) {
      super(context, 0, 0, "auth disable command does not accept any arguments");
    }

    @Override
    void run(StubFactory stubFactory, Printer printer) {
      var disabled = stubFactory.auth().authDisable(AuthDisableRequest.getDefaultInstance());
      context.out().print("Authentication Disabled\n");
    }
  }

  @Command(name = "status", description = "Show whether authentication is enabled.")
  static final class StatusCommand extends AbstractAuthCommand {
    StatusCommand(CliContext context) {
      super(context, 0, 0, "auth status command does not accept any arguments");
    }

    @Override
    void run(StubFactory stubFactory, Printer printer) {
      printer.authStatus(stubFactory.auth().authStatus(AuthStatusRequest.getDefaultInstance()));
    }
  }
}
