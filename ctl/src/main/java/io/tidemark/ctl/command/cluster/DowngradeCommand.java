package io.tidemark.ctl.command.cluster;

import io.tidemark.api.etcdserverpb.DowngradeRequest;
import io.tidemark.api.etcdserverpb.DowngradeRequest.DowngradeAction;
import io.tidemark.api.etcdserverpb.DowngradeResponse;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.command.CliCommand;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The {@code downgrade validate|enable VERSION} and {@code downgrade cancel} commands. */
@Command(
    name = "downgrade",
    description = "Validate, enable or cancel a cluster version downgrade.")
public final class DowngradeCommand extends CliCommand implements Runnable {

  @Parameters(
      arity = "0..*",
      paramLabel = "validate|enable|cancel [VERSION]",
      hideParamSyntax = true)
  List<String> args = List.of();

  @Override
  public void run() {
    String word = args.isEmpty() ? "" : args.get(0);
    String subcommand =
        Stream.of("validate", "enable", "cancel")
            .filter(name -> !word.isEmpty() && name.startsWith(word))
            .findFirst()
            .orElse("");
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
    if (action != DowngradeAction.CANCEL && args.size() > 2) {
      throw CommandException.badArguments("too many arguments");
    }
    DowngradeRequest request =
        DowngradeRequest.newBuilder().setAction(action).setVersion(version).build();
    DowngradeResponse response =
        context().call(connection -> connection.maintenance().downgrade(request));
    context()
        .printMessage(
            response,
            "Downgrade "
                + subcommand
                + " success, cluster version "
                + response.getVersion()
                + "\n");
  }
}
