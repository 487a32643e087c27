package io.tidemark.clusterconfig;

/** Renders the output of {@code --help}. */
final class HelpText {
  private HelpText() {}

  static String render(FlagRegistry registry) {
    StringBuilder text = new StringBuilder();
    text.append("Usage:\n\n  tidemark [flags]\n    Start a member.\n\n");
    text.append("  tidemark --version\n    Show the version.\n\n");
    text.append(
        "Each flag can also be set by an environment variable: ETCD_SOME_FLAG for"
            + " --some-flag.\n");
    text.append(
        "Flags override environment variables. With --config-file, only the file is used.\nA"
            + " duration is a number with a unit (ns, us, ms, s, m, h), such as 500ms or"
            + " 1h30m.\n\nFlags (default values in quotes):\n");
    for (Flag flag : registry.all()) {
      text.append("  --").append(flag.name());
      if (!flag.defaultValue().isEmpty()) {
        text.append(" '").append(flag.defaultValue()).append('\'');
      }
      text.append("\n    ").append(flag.usage());
      text.append('\n');
    }
    return text.toString();
  }
}
