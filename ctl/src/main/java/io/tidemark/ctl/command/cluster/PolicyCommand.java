package io.tidemark.ctl.command.cluster;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import io.tidemark.api.tidemarkpb.PoliciesGrpc;
import io.tidemark.api.tidemarkpb.PoliciesGrpc.PoliciesBlockingStub;
import io.tidemark.api.tidemarkpb.Policy;
import io.tidemark.api.tidemarkpb.PolicyListRequest;
import io.tidemark.api.tidemarkpb.PolicyListResponse;
import io.tidemark.api.tidemarkpb.PolicyRequest;
import io.tidemark.api.tidemarkpb.PolicyResponse;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.client.ClusterConnection;
import io.tidemark.ctl.command.CliCommand;
import io.tidemark.ctl.output.GoJsonEncoder;
import io.tidemark.ctl.output.TextTable;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code policy set|list|delete} commands. */
@Command(
    name = "policy",
    description = "Manage the priorities of users, certificates and key prefixes.")
public final class PolicyCommand extends CliCommand {
  private static final List<String> HEADINGS = List.of("kind", "subject", "priority");

  private <T> T call(Function<PoliciesBlockingStub, T> rpc) {
    try (ClusterConnection connection = context().connect()) {
      return rpc.apply(
          connection.withCommandTimeout(PoliciesGrpc.newBlockingStub(connection.channel())));
    }
  }

  /** Selects the subject of a policy. {@code --user} is a global option, which logs in. */
  static final class SubjectOptions {
    @Option(names = "--for-user", paramLabel = "NAME", description = "The policy of a user.")
    @Nullable String user;

    @Option(
        names = "--certificate",
        paramLabel = "NAME",
        description = "The policy of client certificates with this common name.")
    @Nullable String certificate;

    @Option(names = "--prefix", paramLabel = "PREFIX", description = "The policy of a key prefix.")
    @Nullable String prefix;

    Policy.Builder toPolicy() {
      if (Stream.of(user, certificate, prefix).filter(Objects::nonNull).count() != 1) {
        throw CommandException.badArguments(
            "give exactly one of --for-user, --certificate and --prefix (--user only logs in)");
      }
      Policy.Builder policy = Policy.newBuilder();
      Optional.ofNullable(user).ifPresent(policy::setUser);
      Optional.ofNullable(certificate).ifPresent(policy::setCertificate);
      Optional.ofNullable(prefix).map(ByteString::copyFromUtf8).ifPresent(policy::setPrefix);
      return policy;
    }
  }

  @Command(description = "Create or replace a policy.")
  void set(
      @Mixin SubjectOptions subject,
      @Option(
              names = "--priority",
              paramLabel = "high|normal|low",
              description = "The priority of requests and watchers.")
          @Nullable String priority,
      @Option(names = "--coalesce", hidden = true, description = "Not supported.")
          @Nullable Boolean coalesce,
      @Option(names = "--keys-only", hidden = true, description = "Not supported.")
          @Nullable Boolean keysOnly) {
    Policy.Builder policy = subject.toPolicy();
    if (coalesce != null || keysOnly != null) {
      throw CommandException.badArguments(
          "a policy cannot set --coalesce or --keys-only; the client must request them, with the"
              + " gRPC metadata tidemark-watch-coalesce and tidemark-watch-keys-only or with the"
              + " same options of `tidemarkctl watch`");
    }
    if (priority == null) {
      throw CommandException.badArguments("give --priority");
    }
    change(policy.setPriority(priority), PoliciesBlockingStub::set, "Policy set");
  }

  @Command(description = "Delete a policy.")
  void delete(@Mixin SubjectOptions subject) {
    change(subject.toPolicy(), PoliciesBlockingStub::delete, "Policy deleted");
  }

  private void change(
      Policy.Builder policy,
      BiFunction<PoliciesBlockingStub, PolicyRequest, PolicyResponse> rpc,
      String confirmation) {
    PolicyRequest request = PolicyRequest.newBuilder().setPolicy(policy).build();
    PolicyResponse response = call(stub -> rpc.apply(stub, request));
    boolean json = context().format().equals("json");
    out().print((json ? GoJsonEncoder.encode(response) : confirmation) + "\n");
  }

  @Command(description = "List all policies.")
  void list() throws InvalidProtocolBufferException {
    PolicyListResponse response = call(stub -> stub.list(PolicyListRequest.getDefaultInstance()));
    List<List<String>> rows =
        response.getPoliciesList().stream().map(PolicyCommand::cells).toList();
    String text =
        switch (context().format()) {
          case "simple" -> TextTable.renderPlain(HEADINGS, rows);
          case "table" -> TextTable.render(HEADINGS, rows);
          // The gateway's format, so that a policy can be sent back as it is.
          case "json" ->
              JsonFormat.printer()
                      .preservingProtoFieldNames()
                      .omittingInsignificantWhitespace()
                      .print(response)
                  + "\n";
          default -> throw CommandException.unsupportedFormat(context().options().writeOut);
        };
    out().print(text);
  }

  private static List<String> cells(Policy policy) {
    return List.of(
        policy.getSubjectCase().name().toLowerCase(Locale.ROOT),
        policy.hasPrefix()
            ? GoFormat.quote(policy.getPrefix())
            : GoFormat.quote(policy.hasUser() ? policy.getUser() : policy.getCertificate()),
        policy.getPriority());
  }
}
