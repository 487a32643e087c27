package io.tidemark.ctl;

import io.tidemark.clusterconfig.Spelling;
import java.util.Collection;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Words an unknown command or flag as etcd's tools do, and suggests the closest known one. */
final class UsageErrors {

  private UsageErrors() {}

  static ParameterException unknownCommand(CommandLine parent, String word) {
    return new ParameterException(
        parent,
        "unknown command \"%s\" for \"%s\"".formatted(word, parent.getCommandSpec().qualifiedName())
            + suggest(word, parent.getSubcommands().keySet()));
  }

  static String message(ParameterException failure) {
    if (!(failure instanceof UnmatchedArgumentException unmatched && unmatched.isUnknownOption())) {
      return String.valueOf(failure.getMessage());
    }
    String word = unmatched.getUnmatched().get(0).split("=", 2)[0];
    return (word.startsWith("--") || word.length() < 2
            ? "unknown flag: " + word
            : "unknown shorthand flag: '" + word.charAt(1) + "' in " + word)
        + suggest(word, failure.getCommandLine().getCommandSpec().optionsMap().keySet());
  }

  private static String suggest(String word, Collection<String> names) {
    return Spelling.closest(word, names).map(name -> "\nDid you mean '" + name + "'?").orElse("");
  }
}
