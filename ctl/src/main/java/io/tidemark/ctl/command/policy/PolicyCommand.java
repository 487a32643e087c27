package io.tidemark.ctl.command.policy;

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
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.GoJsonEncoder;
import io.tidemark.ctl.output.TextTable;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code policy set|list|delete} commands. */
@Command(
    name = "policy",
    description = "Manage the priorities of users, certificates and key prefixes.")
public final class PolicyCommand {
  private static final List<String> HEADINGS = List.of("kind", "subject", "priority");

  private PolicyCommand() {}

  public static CommandLine group(CliContext context) {
    return new CommandLine(new PolicyCommand())
        .addSubcommand(new SetCommand(context))
        .addSubcommand(new ListCommand(context))
        .addSubcommand(new DeletePolicyCommand(context));
  }

  private static <T> T call(CliContext context, Function<PoliciesBlockingStub, T> rpc) {
    try (ClusterConnection connection = context.connect()) {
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

  @Command(name = "set", description = "Create or replace a policy.")
  static final class SetCommand implements Callable<Integer> {
    private final CliContext context;

    @Mixin final SubjectOptions subject = new SubjectOptions();

    @Option(
        names = "--priority",
        paramLabel = "high|normal|low",
        description = "The priority of requests and watchers.")
    @Nullable String priority;

    @Option(names = "--coalesce", hidden = true, description = "Not supported.")
    @Nullable Boolean coalesce;

    @Option(names = "--keys-only", hidden = true, description = "Not supported.")
    @Nullable Boolean keysOnly;

    SetCommand(CliContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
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
      policy.setPriority(priority);
      change(context, policy, PoliciesBlockingStub::set, "Policy set");
      return 0;
    }
  }

  @Command(name = "delete", description = "Delete a policy.")
  static final class DeletePolicyCommand implements Callable<Integer> {
    private final CliContext context;

    @Mixin final SubjectOptions subject = new SubjectOptions();

    DeletePolicyCommand(CliContext context) {
      this.context = context;
    }

    @Override
    public Integer call() {
      change(context, subject.toPolicy(), PoliciesBlockingStub::delete, "Policy deleted");
      return 0;
    }
  }

  private static void change(
      CliContext context,
      Policy.Builder policy,
      BiFunction<PoliciesBlockingStub, PolicyRequest, PolicyResponse> rpc,
      String confirmation) {
    PolicyRequest request = PolicyRequest.newBuilder().setPolicy(policy).build();
    PolicyResponse response = call(context, stub -> rpc.apply(stub, request));
    boolean json = context.options().writeOut.equalsIgnoreCase("json");
    context.out().print((json ? GoJsonEncoder.encode(response) : confirmation) + "\n");
  }

  @Command(name = "list", description = "List all policies.")
  static final class ListCommand implements Callable<Integer> {
    private final CliContext context;

    ListCommand(CliContext context) {
      this.context = context;
    }

    @Override
    public Integer call() throws InvalidProtocolBufferException {
      PolicyListResponse response =
          PolicyCommand.call(context, stub -> stub.list(PolicyListRequest.getDefaultInstance()));
      List<List<String>> rows =
          response.getPoliciesList().stream().map(ListCommand::cells).toList();
      String text =
          switch (context.options().writeOut.toLowerCase(Locale.ROOT)) {
            case "simple" -> TextTable.renderPlain(HEADINGS, rows);
            case "table" -> TextTable.render(HEADINGS, rows);
            // The gateway's format, so that a policy can be sent back as it is.
            case "json" ->
                JsonFormat.printer()
                        .preservingProtoFieldNames()
                        .omittingInsignificantWhitespace()
                        .print(response)
                    + "\n";
            default ->
                throw new CommandException(
                    CommandException.BAD_FEATURE,
                    context.options().writeOut + " not supported as output format");
          };
      context.out().print(text);
      return 0;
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
}
