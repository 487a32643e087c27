package io.tidemark.ctl;

import com.google.common.base.Throwables;
import io.grpc.StatusRuntimeException;
import io.tidemark.clusterconfig.types.GoBool;
import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.RpcErrorFormatter;
import io.tidemark.ctl.client.GlobalOptions;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.command.CompletionCommand;
import io.tidemark.ctl.command.RootCommand;
import io.tidemark.ctl.command.VersionCommand;
import io.tidemark.ctl.command.auth.AuthCommand;
import io.tidemark.ctl.command.auth.RoleCommand;
import io.tidemark.ctl.command.auth.UserCommand;
import io.tidemark.ctl.command.cluster.AlarmCommand;
import io.tidemark.ctl.command.cluster.DefragCommand;
import io.tidemark.ctl.command.cluster.DowngradeCommand;
import io.tidemark.ctl.command.cluster.EndpointCommand;
import io.tidemark.ctl.command.cluster.MemberCommand;
import io.tidemark.ctl.command.cluster.MoveLeaderCommand;
import io.tidemark.ctl.command.cluster.OfflineDefragCommand;
import io.tidemark.ctl.command.cluster.PatchConfigMapCommand;
import io.tidemark.ctl.command.cluster.RollStatefulSetCommand;
import io.tidemark.ctl.command.cluster.WatchersCommand;
import io.tidemark.ctl.command.history.HistoryCommand;
import io.tidemark.ctl.command.history.RevertCommand;
import io.tidemark.ctl.command.kv.CompactionCommand;
import io.tidemark.ctl.command.kv.DeleteCommand;
import io.tidemark.ctl.command.kv.DiskUsageCommand;
import io.tidemark.ctl.command.kv.GetCommand;
import io.tidemark.ctl.command.kv.PutCommand;
import io.tidemark.ctl.command.kv.QuotaCommand;
import io.tidemark.ctl.command.kv.TxnCommand;
import io.tidemark.ctl.command.kv.WatchCommand;
import io.tidemark.ctl.command.lease.ElectCommand;
import io.tidemark.ctl.command.lease.LeaseCommand;
import io.tidemark.ctl.command.lease.LockCommand;
import io.tidemark.ctl.command.snapshot.BackupCommand;
import io.tidemark.ctl.command.snapshot.ImportCommand;
import io.tidemark.ctl.command.snapshot.MetadataCommand;
import io.tidemark.ctl.command.snapshot.SnapshotCommand;
import io.tidemark.ctl.command.standby.StandbyCommand;
import io.tidemark.ctl.command.top.TopCommand;
import io.tidemark.ctl.output.TextOutput;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.security.Security;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import java.util.logging.LogManager;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/**
 * The entry point of {@code tidemarkctl}. The system property {@code tidemark.ctl.name} selects
 * another {@link ProgramName}, in lower case.
 */
public final class CtlMain {
  private CtlMain() {}

  /** Runs one command and exits the process with its exit code. */
  public static void main(String[] args) {
    // Disables SLF4J logging so that libraries do not write into the command's output. This must
    // happen before the first logger is created.
    System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
    System.setProperty("slf4j.internal.verbosity", "ERROR");
    // gRPC, the JDK and, without SLF4J, Netty use java.util.logging. This removes its handler.
    LogManager.getLogManager().reset();
    // Registering Netty's Flight Recorder events would slow down every command.
    System.setProperty("io.netty.jfr.enabled", "false");
    // Try the next endpoint while a frozen member holds up the handshake (gRFC A61).
    System.setProperty("GRPC_EXPERIMENTAL_ENABLE_NEW_PICK_FIRST", "true");
    System.setProperty("GRPC_PF_USE_HAPPY_EYEBALLS", "true");
    // Makes the AWS SDK's credential providers trust the same CAs as the backup's S3 client.
    System.setProperty(
        "software.amazon.awssdk.http.service.impl", "io.tidemark.backups3.S3HttpService");
    // A command may wait for a host name that does not exist yet.
    Security.setProperty("networkaddress.cache.negative.ttl", "1");
    PrintStream out =
        new PrintStream(
            new BufferedOutputStream(new FileOutputStream(FileDescriptor.out)),
            false,
            StandardCharsets.UTF_8);
    String name = System.getProperty("tidemark.ctl.name", "tidemarkctl");
    int exitCode =
        run(
            ProgramName.valueOf(name.toUpperCase(Locale.ROOT)),
            args,
            System.getenv(),
            new CliContext(
                new GlobalOptions(),
                System.in,
                new TextOutput(out, Terminals.isStandardOutput()),
                new TextOutput(System.err, Terminals.isStandardError())));
    out.flush();
    System.exit(exitCode);
  }

  /**
   * Runs one {@code tidemarkctl} command without exiting the process, and returns the exit code.
   */
  public static int run(
      String[] args, Map<String, String> env, InputStream in, PrintStream out, PrintStream err) {
    return run(
        ProgramName.TIDEMARKCTL, args, env, new CliContext(new GlobalOptions(), in, out, err));
  }

  /**
   * Runs one command without exiting the process.
   *
   * @param env the environment; {@code TIDEMARKCTL_<OPTION>} supplies the default of a global
   *     option
   * @param context the standard streams, and options that no other command has used
   * @return the exit code
   */
  public static int run(
      ProgramName program, String[] args, Map<String, String> env, CliContext context) {
    PrintStream err = context.err();
    context.options().etcdutl = program == ProgramName.ETCDUTL;
    CommandLine root =
        new CommandLine(new RootCommand(context)).setCommandName(program.executable());
    if (program == ProgramName.ETCDUTL) {
      useEtcdutlOptions(root.getCommandSpec());
    }
    String[] resolved;
    try {
      resolved = CommandResolver.resolve(program, root, commands(program), args, err);
      requireText(args);
    } catch (CommandException e) {
      printError(e, context);
      return e.exitCode();
    } catch (ParameterException e) {
      return reportUsageError(e, context);
    }
    configure(root, env, context);
    int exitCode = root.execute(resolved);
    context.out().flush();
    return exitCode;
  }

  /** Rejects an argument whose bytes are lost, since it might name the wrong key. */
  private static void requireText(String[] args) {
    for (int i = 0; i < args.length; i++) {
      if (args[i].indexOf('\uFFFD') >= 0) {
        throw CommandException.badArguments(
            "argument "
                + (i + 1)
                + " is not valid UTF-8, or the JVM's locale is not UTF-8 (set LC_ALL=C.UTF-8);"
                + " put reads a binary value from standard input");
      }
    }
  }

  private static void useEtcdutlOptions(CommandSpec root) {
    for (OptionSpec option : List.copyOf(root.options())) {
      if (!option.usageHelp() && !option.longestName().equals("--write-out")) {
        root.remove(option);
      }
    }
    root.addOption(
        OptionSpec.builder("--timeout")
            .type(String.class)
            .scopeType(CommandLine.ScopeType.INHERIT)
            .description("Ignored; no command waits for a file lock.")
            .build());
  }

  /** Configures the parser. picocli applies a setting only to the commands added before it. */
  private static void configure(CommandLine root, Map<String, String> env, CliContext context) {
    HelpLayout.apply(root);
    // The help has colors on a terminal, and contains no input.
    root.setOut(new PrintWriter(context.out().raw(), true, StandardCharsets.UTF_8))
        .setErr(new PrintWriter(context.err(), true, StandardCharsets.UTF_8))
        .setExpandAtFiles(false)
        .setOverwrittenOptionsAllowed(true)
        .setAllowOptionsAsOptionParameters(true)
        .registerConverter(long.class, CtlMain::parseInteger)
        .registerConverter(boolean.class, CtlMain::parseBoolean)
        .registerConverter(Boolean.class, CtlMain::parseBoolean)
        .setDefaultValueProvider(argument -> {
          String value = env.get(variable(argument));
          return value == null || value.isEmpty() ? null : value;
        })
        .setExecutionStrategy(parsed -> execute(parsed, context.options()))
        .setParameterExceptionHandler((failure, rawArgs) -> reportUsageError(failure, context))
        .setExecutionExceptionHandler(
            (failure, command, parsed) -> reportFailure(failure, context));
  }

  private static int execute(ParseResult parsed, GlobalOptions options) {
    List<CommandLine> commands = parsed.asCommandLineList();
    for (CommandLine command : commands) {
      // picocli ignores unknown arguments next to -h, so "put key -hello" would report success.
      if (!command.getUnmatchedArguments().isEmpty()) {
        throw new UnmatchedArgumentException(command, command.getUnmatchedArguments());
      }
      for (OptionSpec option : command.getParseResult().matchedOptions()) {
        // An unset shell variable must not turn TLS off.
        if (option.longestName().matches("--(cacert|cert|key)")
            && option.originalStringValues().contains("")) {
          options.emptyTlsOption = option.longestName();
        }
        if (option.longestName().matches("--(dial|command|keepalive)-time(out)?")
            && !option.originalStringValues().stream()
                .allMatch(text -> GoDuration.parse(text).isPresent())) {
          throw new ParameterException(
              command, option.longestName() + " needs a duration, such as 5s");
        }
      }
    }
    CommandLine last = commands.get(commands.size() - 1);
    if (options.etcdutl && !last.getSubcommands().isEmpty()) {
      last.usage(last.getOut());
      return 0;
    }
    return new CommandLine.RunLast().execute(parsed);
  }

  private static int reportUsageError(ParameterException failure, CliContext context) {
    String name = failure.getCommandLine().getCommandSpec().qualifiedName();
    context.err().print("Error: " + UsageErrors.message(failure) + "\n");
    context.err().println("Run '" + name + " --help' for usage.");
    return context.options().etcdutl ? CommandException.ERROR : CommandException.BAD_ARGUMENTS;
  }

  /** Returns the top-level commands by name, in the order in which the help lists them. */
  private static Map<String, Supplier<Object>> commands(ProgramName program) {
    Map<String, Supplier<Object>> commands = new LinkedHashMap<>();
    Supplier<Object> snapshot = group(SnapshotCommand::new, "save", "status", "restore");
    if (program == ProgramName.ETCDUTL) {
      commands.put("completion", CompletionCommand::new);
      commands.put("snapshot", snapshot);
      commands.put("defrag", OfflineDefragCommand::new);
      commands.put("version", () -> new VersionCommand(program.executable()));
      return commands;
    }
    commands.put("put", PutCommand::new);
    commands.put("get", GetCommand::new);
    commands.put("del", DeleteCommand::new);
    commands.put("txn", TxnCommand::new);
    commands.put("compaction", CompactionCommand::new);
    commands.put("watch", WatchCommand::new);
    commands.put("history", HistoryCommand::new);
    commands.put("revert", RevertCommand::new);
    commands.put(
        "lease", group(LeaseCommand::new, "grant", "revoke", "timetolive", "list", "keep-alive"));
    // The arguments after the lock name belong to the child program.
    commands.put("lock", () -> new CommandLine(new LockCommand()).setStopAtPositional(true));
    commands.put("elect", ElectCommand::new);
    commands.put(
        "member",
        group(MemberCommand::new, "list", "add", "remove", "retain", "update", "promote"));
    commands.put("endpoint", group(EndpointCommand::new, "status", "health", "hashkv"));
    commands.put("auth", group(AuthCommand::new, "enable", "disable", "status"));
    commands.put(
        "user",
        group(
            UserCommand::new,
            "add",
            "delete",
            "get",
            "list",
            "passwd",
            "grant-role",
            "revoke-role"));
    commands.put(
        "role",
        group(
            RoleCommand::new,
            "add",
            "delete",
            "get",
            "list",
            "grant-permission",
            "revoke-permission"));
    commands.put("backup", BackupCommand::new);
    commands.put("snapshot", snapshot);
    commands.put("import", ImportCommand::new);
    commands.put("metadata", group(MetadataCommand::new, "show", "clear-fence", "accept-log-loss"));
    commands.put("alarm", group(AlarmCommand::new, "list", "disarm"));
    commands.put("defrag", DefragCommand::new);
    commands.put("move-leader", MoveLeaderCommand::new);
    commands.put("downgrade", DowngradeCommand::new);
    commands.put("du", DiskUsageCommand::new);
    commands.put("quota", group(QuotaCommand::new, "set", "list", "delete"));
    commands.put("standby", group(StandbyCommand::new, "preflight", "status", "verify", "promote"));
    commands.put("top", TopCommand::new);
    commands.put("watchers", WatchersCommand::new);
    commands.put("patch-configmap", PatchConfigMapCommand::new);
    commands.put("roll-statefulset", RollStatefulSetCommand::new);
    commands.put("completion", CompletionCommand::new);
    commands.put("version", () -> new VersionCommand(program.executable()));
    return commands;
  }

  /** Orders a group's commands for the help. picocli would sort those that are methods by name. */
  private static Supplier<Object> group(Supplier<Object> group, String... order) {
    return () -> {
      CommandLine command = new CommandLine(group.get());
      for (String name : order) {
        command.addSubcommand(name, command.getCommandSpec().removeSubcommand(name));
      }
      return command;
    };
  }

  private static int reportFailure(Exception failure, CliContext context) {
    context.out().flush();
    if (failure instanceof CommandException commandException) {
      printError(commandException, context);
      return commandException.exitCode();
    }
    if (failure instanceof StatusRuntimeException status) {
      context.err().println("Error: " + RpcErrorFormatter.message(status));
      return RpcErrorFormatter.exitCode(status);
    }
    context.err().print(Throwables.getStackTraceAsString(failure));
    return CommandException.ERROR;
  }

  /** Indents the further lines of a message, so that none can pass for other output. */
  private static void printError(CommandException failure, CliContext context) {
    String message = String.valueOf(failure.getMessage()).replaceAll("\n(?! )", "\n  ");
    context.err().print("Error: " + message + "\n");
  }

  /**
   * Returns the environment variable of a global option, or an empty string for other arguments.
   */
  private static String variable(ArgSpec argument) {
    return argument instanceof OptionSpec option && HelpLayout.isGlobal(option)
        ? "TIDEMARKCTL_"
            + option.longestName().substring(2).toUpperCase(Locale.ROOT).replace('-', '_')
        : "";
  }

  /** Like Go's flags, accepts hexadecimal and octal numbers. */
  private static long parseInteger(String text) {
    try {
      return Long.decode(text);
    } catch (NumberFormatException e) {
      throw new CommandLine.TypeConversionException("'" + text + "' is not an integer");
    }
  }

  private static boolean parseBoolean(String text) {
    return GoBool.parse(text)
        .orElseThrow(() ->
            new CommandLine.TypeConversionException(
                "'" + text + "' is not a boolean; the valid values are true and false"));
  }
}
