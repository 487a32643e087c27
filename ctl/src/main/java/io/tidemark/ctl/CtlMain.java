package io.tidemark.ctl;

import io.grpc.StatusRuntimeException;
import io.tidemark.ctl.bench.BenchCommand;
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
  private static final Set<String> SWITCHES =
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

  /** Runs one command and ends the process with its exit code. */
  public static void main(String[] args) {
    // Libraries log through SLF4J; a command's output is its own. Set before the first logger.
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
   * Runs one command.
   *
   * @param env where defaults of global options come from: {@code TIDEMARKCTL_<OPTION>}
   * @return the exit code
   */
  public static int run(
      String[] args, Map<String, String> env, InputStream in, PrintStream out, PrintStream err) {
    for (int i = 0; i < args.length; i++) {
      // The JVM replaces the bytes that it cannot decode, which would name another key.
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
    int exitCode = root.execute(withoutSwitchValues(args));
    out.flush();
    return exitCode;
  }

  private static CommandLine commandLine(
      String[] args, Map<String, String> env, CliContext session) {
    CommandLine root = new CommandLine(new RootCommand(session.options()));
    Map<String, Supplier<Object>> commands = commands(session);
    // Building picocli's model of every command would take half of a short command's time. Only
    // help, abbreviations and aliases need all of them.
    Supplier<Object> named = commands.get(commandName(root, args));
    for (Supplier<Object> command : named == null ? commands.values() : List.of(named)) {
      root.addSubcommand(command.get());
    }
    root.setExpandAtFiles(false)
        .setOverwrittenOptionsAllowed(true)
        .setPosixClusteredShortOptionsAllowed(false)
        .setAbbreviatedSubcommandsAllowed(true)
        .setDefaultValueProvider(argument -> fromEnvironment(env, argument))
        .setParameterExceptionHandler(
            (failure, typed) -> {
              String name = failure.getCommandLine().getCommandSpec().qualifiedName();
              session.err().println("Error: " + failure.getMessage());
              session.err().println("Run '" + name + " --help' for usage.");
              return CommandException.BAD_ARGUMENTS;
            })
        .setExecutionExceptionHandler((failure, command, parsed) -> report(failure, session));
    return root;
  }

  /** The first argument after the global options; empty if there is none or help is requested. */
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

  /** The top-level commands by name, in the order in which the help lists them. */
  private static Map<String, Supplier<Object>> commands(CliContext session) {
    Map<String, Supplier<Object>> commands = new LinkedHashMap<>();
    commands.put("put", () -> new PutCommand(session));
    commands.put("get", () -> new GetCommand(session));
    commands.put("del", () -> new DeleteCommand(session));
    commands.put("txn", () -> new TxnCommand(session));
    commands.put("compaction", () -> new CompactionCommand(session));
    commands.put("watch", () -> new WatchCommand(session));
    commands.put("lease", () -> lease(session));
    // The arguments after the lock's name belong to the program that it runs.
    commands.put("lock", () -> new CommandLine(new LockCommand(session)).setStopAtPositional(true));
    commands.put("elect", () -> new ElectCommand(session));
    commands.put("member", () -> member(session));
    commands.put("endpoint", () -> endpoint(session));
    commands.put("auth", () -> AuthCommand.group(session));
    commands.put("user", () -> UserCommand.group(session));
    commands.put("role", () -> RoleCommand.group(session));
    commands.put("snapshot", () -> snapshot(session));
    commands.put("import", () -> new ImportCommand(session));
    commands.put("alarm", () -> alarm(session));
    commands.put("defrag", () -> new DefragCommand(session));
    commands.put("move-leader", () -> new MoveLeaderCommand(session));
    commands.put("downgrade", () -> new DowngradeCommand(session));
    commands.put("top", () -> new TopCommand(session));
    commands.put("bench", BenchCommand::new);
    commands.put("version", () -> new VersionCommand(session));
    return commands;
  }

  private static CommandLine lease(CliContext session) {
    return new CommandLine(LeaseCommand.group())
        .addSubcommand(new LeaseCommand.GrantCommand(session))
        .addSubcommand(new LeaseCommand.RevokeCommand(session))
        .addSubcommand(new LeaseCommand.TimeToLiveCommand(session))
        .addSubcommand(new LeaseCommand.ListCommand(session))
        .addSubcommand(new LeaseCommand.KeepAliveCommand(session));
  }

  private static CommandLine member(CliContext session) {
    return new CommandLine(MemberCommand.group())
        .addSubcommand(new MemberCommand.ListCommand(session))
        .addSubcommand(new MemberChangeCommands.AddCommand(session))
        .addSubcommand(new MemberChangeCommands.RemoveCommand(session))
        .addSubcommand(new MemberChangeCommands.UpdateCommand(session))
        .addSubcommand(new MemberChangeCommands.PromoteCommand(session));
  }

  private static CommandLine endpoint(CliContext session) {
    return new CommandLine(EndpointCommand.group())
        .addSubcommand(new EndpointCommand.StatusCommand(session))
        .addSubcommand(new EndpointCommand.HealthCommand(session))
        .addSubcommand(new HashKvCommand(session));
  }

  private static CommandLine snapshot(CliContext session) {
    return new CommandLine(SnapshotCommand.group())
        .addSubcommand(new SnapshotSaveCommand(session))
        .addSubcommand(new SnapshotCommand.StatusCommand(session))
        .addSubcommand(new SnapshotRestoreCommand(session));
  }

  private static CommandLine alarm(CliContext session) {
    return new CommandLine(AlarmCommand.group())
        .addSubcommand(new AlarmCommand.ListCommand(session))
        .addSubcommand(new AlarmCommand.DisarmCommand(session));
  }

  private static int report(Exception failure, CliContext session) throws Exception {
    session.out().flush();
    if (failure instanceof CommandException known) {
      session.err().println("Error: " + known.getMessage());
      return known.exitCode();
    }
    if (failure instanceof StatusRuntimeException status) {
      session.err().println("Error: " + RpcErrorFormatter.message(status));
      return RpcErrorFormatter.exitCode(status);
    }
    throw failure;
  }

  private static @Nullable String fromEnvironment(Map<String, String> env, ArgSpec argument) {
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

  /** Go's {@code --switch=true} and {@code --switch=false}, which the parser does not know. */
  private static String[] withoutSwitchValues(String[] args) {
    List<String> kept = new ArrayList<>();
    boolean options = true;
    for (String arg : args) {
      options = options && !arg.equals("--");
      int equals = arg.indexOf('=');
      if (!options || equals < 0 || !SWITCHES.contains(arg.substring(0, equals))) {
        kept.add(arg);
      } else if (arg.endsWith("=true")) {
        kept.add(arg.substring(0, equals));
      } else if (!arg.endsWith("=false")) {
        kept.add(arg);
      }
    }
    return kept.toArray(String[]::new);
  }
}
