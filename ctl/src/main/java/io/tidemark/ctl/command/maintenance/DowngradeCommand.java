package io.tidemark.ctl.command.maintenance;

import io.tidemark.api.etcdserverpb.DowngradeRequest;
import io.tidemark.api.etcdserverpb.DowngradeRequest.DowngradeAction;
import io.tidemark.api.etcdserverpb.DowngradeResponse;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliContext;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The {@code downgrade validate|enable VERSION} and {@code downgrade cancel} commands. */
@Command(
    name = "downgrade",
    description = "Validate, enable or cancel a cluster version downgrade.")
public final class DowngradeCommand implements Callable<Integer> {
  private final CliContext context;

  @Parameters(
      arity = "0..*",
      paramLabel = "validate|enable|cancel [VERSION]",
      hideParamSyntax = true)
  List<String> args = List.of();

  public DowngradeCommand(CliContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    String subcommand = args.isEmpty() ? "" : args.get(0);
    DowngradeAction action =
        switch (subcommand) {
          case "validate" -> DowngradeAction.VALIDATE;
          case "enable" -> DowngradeAction.ENABLE;
          case "cancel" -> DowngradeAction.CANCEL;
          default ->
              throw CommandException.badArguments(
                  "downgrade requires a subcommand: validate, enable or cancel");
        };
    String version = args.size() > 1 ? args.get(1) : "";
    if (action != DowngradeAction.CANCEL && version.isEmpty()) {
      throw CommandException.badArguments("TARGET_VERSION not provided");
    }
    try (ClusterConnection clusterConnection = context.connect()) {
      DowngradeResponse response =
          clusterConnection
              .withCommandTimeout(MaintenanceGrpc.newBlockingStub(clusterConnection.channel()))
              .downgrade(
                  DowngradeRequest.newBuilder().setAction(action).setVersion(version).build());
      context.printMessage(
          response,
          () ->
              context
                  .out()
                  .print(
                      "Downgrade "
                          + subcommand.toLowerCase(Locale.ROOT)
                          + " success, cluster version "
                          + response.getVersion()
                          + "\n"));
    }
    return 0;
  }
}
