package io.tidemark.ctl;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Lays out the help with a command's own options first, and the global options last. */
final class HelpLayout {
  private HelpLayout() {}

  /** Applies to {@code root} and to the commands that it has now. */
  static void apply(CommandLine root) {
    Map<String, IHelpSectionRenderer> sections = new LinkedHashMap<>(root.getHelpSectionMap());
    sections.put(UsageMessageSpec.SECTION_KEY_SYNOPSIS, HelpLayout::synopsis);
    sections.put(
        UsageMessageSpec.SECTION_KEY_OPTION_LIST, help -> options(help, "Options:", false));
    sections.put(
        UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING,
        help -> help.subcommands().isEmpty() ? "" : "\nCommands:\n");
    sections.put(
        UsageMessageSpec.SECTION_KEY_FOOTER, help -> options(help, "Global options:", true));
    root.setHelpSectionMap(sections);
  }

  static boolean isGlobal(OptionSpec option) {
    return option.inherited() || option.scopeType() == CommandLine.ScopeType.INHERIT;
  }

  /** A full synopsis would mix the two kinds of options again. */
  private static String synopsis(Help help) {
    help.commandSpec().usageMessage().abbreviateSynopsis(true);
    return help.synopsis(help.synopsisHeadingLength());
  }

  private static String options(Help help, String heading, boolean global) {
    List<OptionSpec> options =
        help.commandSpec().options().stream()
            .filter(option -> !option.hidden() && isGlobal(option) == global)
            .sorted(Comparator.comparing(OptionSpec::longestName))
            .toList();
    return options.isEmpty() ? "" : "\n" + heading + "\n" + help.optionListExcludingGroups(options);
  }
}
