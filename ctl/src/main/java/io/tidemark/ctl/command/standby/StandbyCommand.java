package io.tidemark.ctl.command.standby;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.tidemarkpb.MemberView;
import io.tidemark.api.tidemarkpb.MembersRequest;
import io.tidemark.api.tidemarkpb.MembersResponse;
import io.tidemark.api.tidemarkpb.PromoteStandbyRequest;
import io.tidemark.api.tidemarkpb.PromoteStandbyResponse;
import io.tidemark.api.tidemarkpb.StandbyStatus;
import io.tidemark.api.tidemarkpb.VerifyStandbyRequest;
import io.tidemark.api.tidemarkpb.VerifyStandbyResponse;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.client.ClientEndpoint;
import io.tidemark.ctl.client.EndpointHttpClient;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.output.TextTable;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code standby preflight|status|verify|promote} commands. */
@Command(name = "standby", description = "Check, verify and promote a standby of another cluster.")
public final class StandbyCommand extends CliCommand {
  private static final List<String> HEADINGS =
      List.of("member", "state", "revision", "lag (revisions)", "lag (seconds)");

  @Command(
      description =
          "Name the settings and the data of the etcd at --endpoints that would meet a difference or a limit. Reads all keys.")
  void preflight() {
    Set<String> findings = new LinkedHashSet<>();
    String summary =
        context()
            .call(connection -> {
              Preflight preflight = new Preflight(connection);
              String source = preflight.run();
              findings.addAll(preflight.findings());
              return source;
            });
    EndpointHttpClient http = new EndpointHttpClient(context().options());
    for (ClientEndpoint endpoint : context().endpoints()) {
      findings.addAll(FlagCheck.findings(http.get(endpoint, "/debug/vars")));
    }
    out().print(text(summary) + "\n");
    findings.forEach(finding -> out().print("- " + text(finding) + "\n"));
    out()
        .print(
            (findings.isEmpty() ? "Nothing found. " : "")
                + "Settings from a file or the environment are not visible here; try them in the rehearsal.\n");
  }

  @Command(
      description =
          "Show how far each member is behind the source. Fails unless all follow it or are promoted.")
  int status() {
    MembersResponse response =
        context()
            .callTidemark(
                "standby",
                connection -> connection.console().members(MembersRequest.getDefaultInstance()));
    List<MemberView> members = response.getMembersList();
    List<StandbyStatus> known =
        members.stream()
            .filter(member -> member.getStatus().hasStandby())
            .map(member -> member.getStatus().getStandby())
            .toList();
    if (known.isEmpty()) {
      throw new CommandException(
          CommandException.ERROR,
          response.getOutline()
              ? "the member has not caught up with a leader yet"
              : "this cluster is not a standby; start a new one with --standby-of");
    }
    List<List<String>> rows = members.stream().map(StandbyCommand::row).toList();
    if (context().format().equals("table")) {
      out().print(TextTable.render(HEADINGS, rows));
    } else {
      context()
          .printMessage(
              response,
              "Source: "
                  + text(known.getFirst().getSource())
                  + "\n"
                  + TextTable.renderPlain(HEADINGS, rows));
    }
    for (MemberView member : members) {
      String error = member.getStatus().getStandby().getError();
      if (!error.isEmpty()) {
        err().print("Error: " + text(member.getMember().getName() + ": " + error) + "\n");
      }
    }
    boolean allWell =
        known.size() == members.size()
            && known.stream()
                .allMatch(
                    status -> status.getError().isEmpty() && !status.getState().equals("loading"));
    return allWell ? 0 : CommandException.ERROR;
  }

  private static List<String> row(MemberView member) {
    String name = text(member.getMember().getName());
    StandbyStatus status = member.getStatus().getStandby();
    if (!member.getStatus().hasStandby()) {
      return List.of(name, member.hasStatus() ? "starting" : "unreachable", "-", "-", "-");
    }
    return List.of(
        name,
        text(status.getState()),
        Long.toString(member.getStatus().getRevision()),
        Long.toString(status.getLagRevisions()),
        seconds(status.getLagMillis()));
  }

  @Command(description = "Compare all keys with those of the source, at one revision.")
  void verify() {
    VerifyStandbyResponse response =
        callWithoutTimeout(stub -> stub.verifyStandby(VerifyStandbyRequest.getDefaultInstance()));
    context()
        .printMessage(
            response,
            "Equal at revision %d: %d keys, %d leases, %d users\n"
                .formatted(
                    response.getRevision(),
                    response.getKeys(),
                    response.getLeases(),
                    response.getUsers()));
  }

  @Command(
      description =
          "Verify the standby, stop the writes of the source, and take writes. Can be repeated.")
  void promote(
      @Option(
              names = "--force",
              description =
                  "Promote although the source is lost. Its last writes may be missing, so the revision is bumped.")
          boolean force,
      @Option(
              names = "--bump-revision",
              paramLabel = "AMOUNT",
              description =
                  "With --force: raise the revision by this amount, and not by the clock.")
          long bump) {
    if (bump != 0 && !force) {
      throw CommandException.badArguments("--bump-revision requires --force");
    }
    PromoteStandbyRequest request =
        PromoteStandbyRequest.newBuilder().setForce(force).setBumpRevision(bump).build();
    PromoteStandbyResponse response;
    try {
      response = callWithoutTimeout(stub -> stub.promoteStandby(request));
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() == Status.Code.UNAVAILABLE) {
        err()
            .print(
                "If the promotion had begun, the source takes no writes. Repeat this command.\n");
      }
      throw e;
    }
    context().printMessage(response, describe(response));
  }

  private static String describe(PromoteStandbyResponse response) {
    String source = text(response.getSource());
    if (response.getAlreadyPromoted()) {
      return "Already promoted. Stop the source, " + source + ", if it still runs.\n";
    }
    String outcome =
        response.hasLastStatus()
            ? describeLoss(response)
            : "Promoted at revision %d. Writes paused for %s s.\n"
                .formatted(response.getRevision(), seconds(response.getPauseMillis()));
    if (!response.getFenced()) {
      return outcome
          + "The source is not fenced. Keep it from returning, or both clusters will take writes.\n";
    }
    return outcome
        + "The source takes no writes, but still serves old reads and renews leases. Stop it now.\n"
        + "Only to abandon this cluster and its new writes, stop it, and lift the fence:\n"
        + "  etcdctl --endpoints="
        + source
        + " alarm disarm\n";
  }

  private static String describeLoss(PromoteStandbyResponse response) {
    StandbyStatus last = response.getLastStatus();
    String known =
        last.getSourceRevision() == 0
            ? "The source has not responded since this member started."
            : "The source last reported revision %d, and the lag was %s s."
                .formatted(last.getSourceRevision(), seconds(last.getLagMillis()));
    return """
    Promoted by force, and bumped the revision to %d, so that watchers reload.
    Writes after revision %d are missing, if there were any, and so may be the last changes of leases and users.
    %s
    """
        .formatted(response.getHeader().getRevision(), response.getRevision(), known);
  }

  /** These calls read all keys, so the time of an ordinary command would not do. */
  private <T> T callWithoutTimeout(Function<ConsoleGrpc.ConsoleBlockingStub, T> call) {
    if (context().format().equals("table")) {
      throw CommandException.unsupportedFormat(context().format());
    }
    return context()
        .callTidemark(
            "standby", connection -> call.apply(ConsoleGrpc.newBlockingStub(connection.channel())));
  }

  private static String seconds(long millis) {
    return String.format(Locale.ROOT, "%.1f", millis / 1e3);
  }

  private static String text(String untrusted) {
    return GoFormat.escapeUnprintable(untrusted);
  }
}
