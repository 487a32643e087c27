package io.tidemark.ctl;

import io.grpc.StatusRuntimeException;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.RpcErrorFormatter;
import io.tidemark.ctl.client.GlobalOptions;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.command.RootCommand;
import io.tidemark.ctl.command.VersionCommand;
import io.tidemark.ctl.command.auth.AuthCommand;
import io.tidemark.ctl.command.auth.RoleCommand;
import io.tidemark.ctl.command.auth.UserCommand;
import io.tidemark.ctl.command.cluster.MemberChangeCommands;
import io.tidemark.ctl.command.cluster.MemberCommand;
import io.tidemark.ctl.command.cluster.MoveLeaderCommand;
import io.tidemark.ctl.command.kv.CompactionCommand;
import io.tidemark.ctl.command.kv.DeleteCommand;
import io.tidemark.ctl.command.kv.GetCommand;
import io.tidemark.ctl.command.kv.PutCommand;
import io.tidemark.ctl.command.kv.TxnCommand;
import io.tidemark.ctl.command.kv.WatchCommand;
import io.tidemark.ctl.command.lease.ElectCommand;
import io.tidemark.ctl.command.lease.LeaseCommand;
import io.tidemark.ctl.command.lease.LockCommand;
import io.tidemark.ctl.command.maintenance.AlarmCommand;
import io.tidemark.ctl.command.maintenance.DefragCommand;
import io.tidemark.ctl.command.maintenance.DowngradeCommand;
import io.tidemark.ctl.command.maintenance.EndpointCommand;
import io.tidemark.ctl.command.maintenance.HashKvCommand;
import io.tidemark.ctl.command.snapshot.ImportCommand;
import io.tidemark.ctl.command.snapshot.SnapshotCommand;
import io.tidemark.ctl.command.snapshot.SnapshotRestoreCommand;
import io.tidemark.ctl.command.snapshot.SnapshotSaveCommand;
import io.tidemark.ctl.command.top.TopCommand;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;

/** The entry point of {@code tidemarkctl}. */
public final class CtlMain {
  private static final Set<String> BOOLEAN_FLAGS =
      Set.of(
          "--prefix",
          "--from-key",
          "--prev-kv",
          "--keys-only",
          "--count-only",
          "--print-value-only",
          "--ignore-value",
          "--ignore-lease",
          "--range",
          "--learner",
          "--physical",
          "--keys",
          "--once",
          "--listen",
          "--progress-notify",
          "--cluster",
          "--detail",
          "--no-password",
          "--hex",
          "--skip-hash-check",
          "--mark-compacted",
          "--insecure-skip-tls-verify",
          "--insecure-transport");

  private CtlMain() {}

  /** Runs one command and exits the process with its exit code. */
  public static void main(String[] args) {
    // Disables SLF4J logging so that libraries do not write into the command's output. This must
    // happen before the first logger is created.
    System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
    System.setProperty("slf4j.internal.verbosity", "ERROR");
    // Registering Netty's Flight Recorder events would slow down every command.
    System.setProperty("io.netty.jfr.enabled", "false");
    PrintStream out =
        new PrintStream(
            new BufferedOutputStream(new FileOutputStream(FileDescriptor.out)),
            false,
            StandardCharsets.UTF_8);
    int exitCode = run(args, System.getenv(), System.in, out, System.err);
    out.flush();
    System.exit(exitCode);
  }

  /**
   * Runs one command without exiting the process.
   *
   * @param env the environment; {@code TIDEMARKCTL_<OPTION>} supplies the default of a global
   *     option
   * @return the exit code
   */
  public static int run(
      String[] args, Map<String, String> env, InputStream in, PrintStream out, PrintStream err) {
    for (int i = 0; i < args.length; i++) {
      // The JVM replaces undecodable bytes with U+FFFD, so reject the argument: the command would
      // use the wrong key.
      if (args[i].indexOf('\uFFFD') >= 0) {
        err.println(
            "Error: argument "
                + (i + 1)
                + " is not valid UTF-8, or the JVM's locale is not UTF-8 (set LC_ALL=C.UTF-8);"
                + " put reads a binary value from standard input");
        return CommandException.BAD_ARGUMENTS;
      }
    }
    CommandLine root = commandLine(args, env, new CliContext(new GlobalOptions(), in, out, err));
    root.setOut(new PrintWriter(out, true, StandardCharsets.UTF_8));
    root.setErr(new PrintWriter(err, true, StandardCharsets.UTF_8));
    int exitCode = root.execute(normalizeBooleanFlags(args));
    out.flush();
    return exitCode;
  }

  private static CommandLine commandLine(
      String[] args, Map<String, String> env, CliContext context) {
    CommandLine root = new CommandLine(new RootCommand(context.options()));
    Map<String, Supplier<Object>> commands = commands(context);
    // Register only the named command: building picocli's model for all of them would take half of
    // a short command's run time. Only help, abbreviations and aliases need all of the commands.
    Supplier<Object> selected = commands.get(commandName(root, args));
    for (Supplier<Object> command : selected == null ? commands.values() : List.of(selected)) {
      root.addSubcommand(command.get());
    }
    root.setExpandAtFiles(false)
        .setOverwrittenOptionsAllowed(true)
        .setPosixClusteredShortOptionsAllowed(false)
        .setAbbreviatedSubcommandsAllowed(true)
        .setDefaultValueProvider(argument -> defaultFromEnvironment(env, argument))
        .setParameterExceptionHandler(
            (failure, rawArgs) -> {
              String name = failure.getCommandLine().getCommandSpec().qualifiedName();
              context.err().println("Error: " + failure.getMessage());
              context.err().println("Run '" + name + " --help' for usage.");
              return CommandException.BAD_ARGUMENTS;
            })
        .setExecutionExceptionHandler(
            (failure, command, parsed) -> reportFailure(failure, context));
    return root;
  }

  /**
   * Returns the first argument after the global options, or an empty string if there is none or
   * help is requested.
   */
  private static String commandName(CommandLine root, String[] args) {
    int i = 0;
    while (i < args.length && args[i].startsWith("-")) {
      OptionSpec option = root.getCommandSpec().optionsMap().get(args[i]);
      if (option != null && option.usageHelp()) {
        return "";
      }
      i += option == null ? 1 : 1 + option.arity().min();
    }
    return i < args.length ? args[i] : "";
  }

  /** Returns the top-level commands by name, in the order in which the help lists them. */
  private static Map<String, Supplier<Object>> commands(CliContext context) {
    Map<String, Supplier<Object>> commands = new LinkedHashMap<>();
    commands.put("put", () -> new PutCommand(context));
    commands.put("get", () -> new GetCommand(context));
    commands.put("del", () -> new DeleteCommand(context));
    commands.put("txn", () -> new TxnCommand(context));
    commands.put("compaction", () -> new CompactionCommand(context));
    commands.put("watch", () -> new WatchCommand(context));
    commands.put("lease", () -> leaseCommand(context));
    // The arguments after the lock name belong to the child program.
    commands.put("lock", () -> new CommandLine(new LockCommand(context)).setStopAtPositional(true));
    commands.put("elect", () -> new ElectCommand(context));
    commands.put("member", () -> memberCommand(context));
    commands.put("endpoint", () -> endpointCommand(context));
    commands.put("auth", () -> AuthCommand.group(context));
    commands.put("user", () -> UserCommand.group(context));
    commands.put("role", () -> RoleCommand.group(context));
    commands.put("snapshot", () -> snapshotCommand(context));
    commands.put("import", () -> new ImportCommand(context));
    commands.put("alarm", () -> alarmCommand(context));
    commands.put("defrag", () -> new DefragCommand(context));
    commands.put("move-leader", () -> new MoveLeaderCommand(context));
    commands.put("downgrade", () -> new DowngradeCommand(context));
    commands.put("top", () -> new TopCommand(context));
    commands.put("version", () -> new VersionCommand(context));
    return commands;
  }

  private static CommandLine leaseCommand(CliContext context) {
    return new CommandLine(LeaseCommand.group())
        .addSubcommand(new LeaseCommand.GrantCommand(context))
        .addSubcommand(new LeaseCommand.RevokeCommand(context))
        .addSubcommand(new LeaseCommand.TimeToLiveCommand(context))
        .addSubcommand(new LeaseCommand.ListCommand(context))
        .addSubcommand(new LeaseCommand.KeepAliveCommand(context));
  }

  private static CommandLine memberCommand(CliContext context) {
    return new CommandLine(MemberCommand.group())
        .addSubcommand(new MemberCommand.ListCommand(context))
        .addSubcommand(new MemberChangeCommands.AddCommand(context))
        .addSubcommand(new MemberChangeCommands.RemoveCommand(context))
        .addSubcommand(new MemberChangeCommands.UpdateCommand(context))
        .addSubcommand(new MemberChangeCommands.PromoteCommand(context));
  }

  private static CommandLine endpointCommand(CliContext context) {
    return new CommandLine(EndpointCommand.group())
        .addSubcommand(new EndpointCommand.StatusCommand(context))
        .addSubcommand(new EndpointCommand.HealthCommand(context))
        .addSubcommand(new HashKvCommand(context));
  }

  private static CommandLine snapshotCommand(CliContext context) {
    return new CommandLine(SnapshotCommand.group())
        .addSubcommand(new SnapshotSaveCommand(context))
        .addSubcommand(new SnapshotCommand.StatusCommand(context))
        .addSubcommand(new SnapshotRestoreCommand(context));
  }

  private static CommandLine alarmCommand(CliContext context) {
    return new CommandLine(AlarmCommand.group())
        .addSubcommand(new AlarmCommand.ListCommand(context))
        .addSubcommand(new AlarmCommand.DisarmCommand(context));
  }

  private static int reportFailure(Exception failure, CliContext context) throws Exception {
    context.out().flush();
    if (failure instanceof CommandException commandException) {
      context.err().println("Error: " + commandException.getMessage());
      return commandException.exitCode();
    }
    if (failure instanceof StatusRuntimeException status) {
      context.err().println("Error: " + RpcErrorFormatter.message(status));
      return RpcErrorFormatter.exitCode(status);
    }
    throw failure;
  }

  private static @Nullable String defaultFromEnvironment(
      Map<String, String> env, ArgSpec argument) {
    if (!(argument instanceof OptionSpec option) || !isGlobal(option)) {
      return null;
    }
    String name = option.longestName().substring(2).toUpperCase(Locale.ROOT).replace('-', '_');
    String value = env.get("TIDEMARKCTL_" + name);
    return value == null || value.isEmpty() ? null : value;
  }

  private static boolean isGlobal(OptionSpec option) {
    return option.inherited() || option.scopeType() == CommandLine.ScopeType.INHERIT;
  }

  /**
   * Accepts Go's boolean syntax by rewriting {@code --flag=true} to {@code --flag} and dropping
   * {@code --flag=false}.
   */
  private static String[] normalizeBooleanFlags(String[] args) {
    List<String> normalized = new ArrayList<>();
    boolean parsingOptions = true;
    for (String arg : args) {
      parsingOptions = parsingOptions && !arg.equals("--");
      int equals = arg.indexOf('=');
      if (!parsingOptions || equals < 0 || !BOOLEAN_FLAGS.contains(arg.substring(0, equals))) {
        normalized.add(arg);
      } else if (arg.endsWith("=true")) {
        normalized.add(arg.substring(0, equals));
      } else if (!arg.endsWith("=false")) {
        normalized.add(arg);
      }
    }
    return normalized.toArray(String[]::new);
  }
}
