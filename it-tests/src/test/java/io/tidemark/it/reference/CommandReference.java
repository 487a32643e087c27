package io.tidemark.it.reference;

import io.tidemark.ctl.CtlMain;
import io.tidemark.ctl.ProgramName;
import io.tidemark.ctl.client.GlobalOptions;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.command.RootCommand;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Generates the reference of {@code tidemarkctl} from its picocli model. */
final class CommandReference {
  private CommandReference() {}

  static String globalOptions() throws ReflectiveOperationException {
    return arguments(root().getCommandSpec());
  }

  static String commands() throws ReflectiveOperationException {
    StringBuilder text = new StringBuilder();
    appendSubcommands(root(), "##", text);
    return text.toString();
  }

  private static CommandLine root() throws ReflectiveOperationException {
    CliContext context =
        new CliContext(new GlobalOptions(), InputStream.nullInputStream(), System.out, System.err);
    CommandLine root = new CommandLine(new RootCommand(context));
    Map<?, ?> commands =
        (Map<?, ?>) Reflection.call(CtlMain.class, "commands", ProgramName.TIDEMARKCTL);
    commands.values().forEach(command -> root.addSubcommand(((Supplier<?>) command).get()));
    return root;
  }

  private static void appendSubcommands(CommandLine parent, String heading, StringBuilder text) {
    // The map has an entry for each alias too.
    for (CommandLine command : new LinkedHashSet<>(parent.getSubcommands().values())) {
      CommandSpec spec = command.getCommandSpec();
      String name = spec.qualifiedName().substring("tidemarkctl ".length());
      text.append(heading).append(' ').append(name).append("\n\n");
      text.append(description(spec.usageMessage().description())).append("\n\n");
      if (command.getSubcommands().isEmpty() || !arguments(spec).isEmpty()) {
        spec.usageMessage().abbreviateSynopsis(true);
        String synopsis = command.getHelp().synopsis(0).strip().replaceAll("\\s+", " ");
        text.append("```\n").append(synopsis).append("\n```\n\n").append(arguments(spec));
      }
      appendSubcommands(command, heading + "#", text);
    }
  }

  /** Returns a table of the command's own arguments, or nothing if it has none. */
  private static String arguments(CommandSpec command) {
    List<ArgSpec> arguments = new ArrayList<>(command.positionalParameters());
    arguments.addAll(command.options());
    StringBuilder rows = new StringBuilder();
    for (ArgSpec argument : arguments) {
      if (!argument.inherited() && !argument.hidden() && argument.description().length > 0) {
        rows.append(Markdown.row(label(argument), description(argument.description())));
      }
    }
    return rows.isEmpty() ? "" : Markdown.header("Argument", "Description") + rows + "\n";
  }

  private static String label(ArgSpec argument) {
    if (!(argument instanceof OptionSpec option)) {
      return Markdown.code(argument.paramLabel());
    }
    // picocli's default label is the name of a field, in angle brackets.
    String value =
        option.typeInfo().isBoolean()
            ? ""
            : "=" + option.paramLabel().replaceAll("<\\w+>", "VALUE");
    return Markdown.code(String.join(", ", option.names()) + value);
  }

  private static String description(String[] lines) {
    return Markdown.text(String.join(" ", lines).replace("%n", " ").replace("%%", "%"));
  }
}
