package io.tidemark.ctl.command.standby;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tidemark.api.tidemarkpb.AbortPromotionRequest;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import io.tidemark.api.tidemarkpb.MemberView;
import io.tidemark.api.tidemarkpb.MembersRequest;
import io.tidemark.api.tidemarkpb.MembersResponse;
import io.tidemark.api.tidemarkpb.PromoteStandbyRequest;
import io.tidemark.api.tidemarkpb.PromoteStandbyResponse;
import io.tidemark.api.tidemarkpb.PromotionStatus;
import io.tidemark.api.tidemarkpb.StandbyStatus;
import io.tidemark.api.tidemarkpb.VerifyStandbyRequest;
import io.tidemark.api.tidemarkpb.VerifyStandbyResponse;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.client.ClientEndpoint;
import io.tidemark.ctl.client.EndpointHttpClient;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.output.TextTable;
import io.tidemark.standby.cluster.EtcdRelease;
import io.tidemark.standby.cluster.StandbyException;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code standby preflight|status|verify|promote} commands. */
@Command(name = "standby", description = "Check, verify and promote a standby of another cluster.")
public final class StandbyCommand extends CliCommand {
  private static final List<String> HEADINGS =
      List.of("member", "state", "revision", "lag (revisions)", "lag (seconds)");
  private static final Set<String> WELL = Set.of("following", "promoted");

  @Command(
      description =
          "Name the settings and the data of the etcd at --endpoints that would meet a difference or a limit. Reads all keys.")
  int preflight() {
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
    boolean hasV2Keys = false;
    for (ClientEndpoint endpoint : context().endpoints()) {
      findings.addAll(FlagCheck.findings(http.get(endpoint, "/debug/vars")));
      if (EtcdRelease.listsV2Keys(Objects.toString(http.get(endpoint, "/v2/keys/"), ""))) {
        hasV2Keys = true;
        findings.add("No promotion is possible: " + StandbyException.V2_KEYS + ".");
      }
    }
    out().print(text(summary) + "\n");
    findings.forEach(finding -> out().print("- " + text(finding) + "\n"));
    out()
        .print(
            (findings.isEmpty() ? "Nothing found. " : "")
                + "Settings from a file or the environment are not visible here; try them in the rehearsal.\n");
    return hasV2Keys ? CommandException.ERROR : 0;
  }

  @Command(
      description =
          "Show how far each member is behind the source. Fails unless a promotion would now give a working cluster, or has given one.")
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
                  + describePromotion(known)
                  + TextTable.renderPlain(HEADINGS, rows));
    }
    if (response.getLeaderRevision() == 0) {
      err().print("Error: the cluster has no leader; a majority of its members must be running\n");
    }
    for (MemberView member : members) {
      String error =
          member.hasStatus()
              ? member.getStatus().getStandby().getError()
              : "the member does not respond";
      if (!error.isEmpty()) {
        err().print("Error: " + text(member.getMember().getName() + ": " + error) + "\n");
      }
    }
    boolean allWell =
        known.size() == members.size()
            && response.getLeaderRevision() != 0
            && known.stream()
                .allMatch(
                    status -> status.getError().isEmpty() && WELL.contains(status.getState()));
    return allWell ? 0 : CommandException.ERROR;
  }

  /** Only the leader knows the state of the source. */
  private static String describePromotion(List<StandbyStatus> members) {
    return members.stream()
        .filter(StandbyStatus::hasPromotion)
        .map(StandbyStatus::getPromotion)
        .max(Comparator.comparing(PromotionStatus::getSourceState))
        .map(promotion ->
            "Promoted%s at %s, after revision %d.%s\n"
                .formatted(
                    promotion.getForced()
                        ? " by force"
                        : promotion.getRehearsal() ? " in a rehearsal" : "",
                    Instant.ofEpochSecond(promotion.getTimeMillis() / 1000),
                    promotion.getRevision(),
                    promotion.getSourceState().isEmpty()
                        ? ""
                        : " The source is " + text(promotion.getSourceState()) + "."))
        .orElse("");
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
          long bump,
      @Option(
              names = "--abort",
              description =
                  "Void an unfinished promotion for good, and then give the source its writes back.")
          boolean abort) {
    if (abort && force) {
      throw CommandException.badArguments("--abort and --force are mutually exclusive");
    }
    if (bump != 0 && !force) {
      throw CommandException.badArguments("--bump-revision requires --force");
    }
    PromoteStandbyRequest request =
        PromoteStandbyRequest.newBuilder().setForce(force).setBumpRevision(bump).build();
    PromoteStandbyResponse response;
    try {
      response =
          callWithoutTimeout(stub ->
              abort
                  ? stub.abortPromotion(AbortPromotionRequest.getDefaultInstance())
                  : stub.promoteStandby(request));
    } catch (StatusRuntimeException e) {
      if (e.getStatus().getCode() == Status.Code.UNAVAILABLE) {
        err()
            .print(
                "If the promotion had begun, the source takes no writes. Repeat this command"
                    + (abort ? ".\n" : ", or run `standby promote --abort`.\n"));
      }
      throw e;
    }
    context().printMessage(response, abort ? describeAbort(response) : describe(response));
  }

  private static String describeAbort(PromoteStandbyResponse response) {
    return "Aborted. The source, %s, has no fence of this standby.\n"
            .formatted(text(response.getSource()))
        + (response.getUsersSkipped()
            ? "Users or roles have changed while the source checked no permissions. Check them there, because the standby copies them now.\n"
            : "");
  }

  private static String describe(PromoteStandbyResponse response) {
    String source = text(response.getSource());
    if (response.getRehearsal()) {
      return "Promoted in a rehearsal. The source, %s, is a standby itself, and goes on following a cluster that still takes writes.\nDelete this cluster after your tests.\n"
          .formatted(source);
    }
    if (response.getAlreadyPromoted()) {
      return "Already promoted. Stop the source, " + source + ", if it still runs.\n";
    }
    String outcome =
        response.hasLastStatus()
            ? describeLoss(response)
            : "Promoted at revision %d. Writes paused for %s s.\n"
                .formatted(response.getRevision(), seconds(response.getPauseMillis()));
    return outcome
        + (response.getFenced()
            ? "The source takes no writes. Stop it now, so that its clients leave it.\n"
            : "The source is not fenced. Stop it, or keep it from returning, because both clusters would take writes.\n")
        + (response.getUsersSkipped()
            ? "Users or roles have changed behind the fence, where the source checks no permissions. Those changes were not copied.\n"
            : "");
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
