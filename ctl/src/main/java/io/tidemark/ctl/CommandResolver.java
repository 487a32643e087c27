package io.tidemark.ctl;

import io.tidemark.ctl.cli.CommandException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Finds the command that the arguments name. etcd's tools accept a command's options before its
 * name, as in {@code etcdutl --data-dir DIR snapshot restore FILE}, and picocli does not.
 */
final class CommandResolver {
  private CommandResolver() {}

  /**
   * Adds the necessary commands to {@code root}, and returns the arguments with the names of the
   * command and its subcommand first.
   *
   * @param err receives the warning about an unknown subcommand that etcdutl ignores
   * @throws CommandException if only etcd's tool has the command
   * @throws CommandLine.ParameterException if the command is unknown
   */
  static String[] resolve(
      ProgramName program,
      CommandLine root,
      Map<String, Supplier<Object>> commands,
      String[] args,
      PrintStream err) {
    List<String> rest = new ArrayList<>(List.of(args));
    List<String> resolved = new ArrayList<>();
    String name = removeFirstWord(root, rest);
    if (name.equals("help") || name.equals("options")) {
      rest.add("--help");
      name = removeFirstWord(root, rest);
    }
    String alternative = program.alternativeTo(name);
    if (alternative != null) {
      throw CommandException.badFeature("Tidemark has no " + name + " command; " + alternative);
    }
    // Register only the named command: building picocli's model for all of them would take half of
    // a short command's run time. Only help, completion, abbreviations and aliases need them all.
    Supplier<Object> selected = name.equals("completion") ? null : commands.get(name);
    for (Supplier<Object> command : selected == null ? commands.values() : List.of(selected)) {
      root.addSubcommand(command.get());
    }
    CommandLine command = root;
    while (!name.isEmpty()) {
      try {
        command = findSubcommand(command, name);
      } catch (CommandLine.ParameterException e) {
        if (program == ProgramName.TIDEMARKCTL || command.getParent() == null) {
          throw e;
        }
        // etcdutl prints the group's help and succeeds. No later word may select a command.
        err.println("Warning: " + e.getMessage());
        while (!name.isEmpty()) {
          name = removeFirstWord(command, rest);
        }
        rest.add(0, "--help");
        break;
      }
      resolved.add(command.getCommandName());
      name = command.getSubcommands().isEmpty() ? "" : removeFirstWord(command, rest);
    }
    resolved.addAll(rest);
    return resolved.toArray(String[]::new);
  }

  /** Finds a command by its name, an alias or a unique abbreviation. */
  private static CommandLine findSubcommand(CommandLine parent, String word) {
    Map<String, CommandLine> commands = parent.getSubcommands();
    List<CommandLine> matches =
        commands.entrySet().stream()
            .filter(entry ->
                commands.containsKey(word)
                    ? entry.getKey().equals(word)
                    : entry.getKey().startsWith(word))
            .map(Map.Entry::getValue)
            .distinct()
            .toList();
    if (matches.size() > 1) {
      // Scripts abbreviate compaction as "comp".
      matches =
          matches.stream().filter(match -> !match.getCommandName().equals("completion")).toList();
    }
    if (matches.size() != 1) {
      throw UsageErrors.unknownCommand(parent, word);
    }
    return matches.get(0);
  }

  /**
   * Removes and returns the first argument that is neither an option nor an option's value. Returns
   * an empty string if there is none before {@code --} or a request for help.
   */
  private static String removeFirstWord(CommandLine command, List<String> args) {
    int i = 0;
    while (i < args.size() && !args.get(i).equals("--")) {
      String arg = args.get(i);
      if (!arg.startsWith("-")) {
        return args.remove(i);
      }
      OptionSpec option = findOption(command, arg);
      if (option != null && option.usageHelp()) {
        break;
      }
      // Like etcd's tools, assume that an option that is not known yet has a value.
      boolean attached = arg.contains("=") || (!arg.startsWith("--") && arg.length() > 2);
      i += attached || (option != null && option.arity().min() == 0) ? 1 : 2;
    }
    return "";
  }

  private static @Nullable OptionSpec findOption(CommandLine command, String name) {
    for (CommandLine subcommand : command.getSubcommands().values()) {
      OptionSpec option = findOption(subcommand, name);
      if (option != null) {
        return option;
      }
    }
    return command.getCommandSpec().optionsMap().get(name);
  }
}
