package io.tidemark.ctl;

import java.util.Collection;
import java.util.Comparator;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** Words an unknown command or flag as etcd's tools do, and suggests the closest known one. */
final class UsageErrors {
  private static final int MAX_EDITS = 2;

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
    return names.stream()
        .filter(name -> word.length() > MAX_EDITS && name.length() > MAX_EDITS)
        .filter(name -> name.startsWith(word) || edits(word, name) <= MAX_EDITS)
        .min(Comparator.comparingInt(name -> name.startsWith(word) ? 0 : edits(word, name)))
        .map(name -> "\nDid you mean '" + name + "'?")
        .orElse("");
  }

  /** Counts insertions, deletions, substitutions and swaps of adjacent characters. */
  private static int edits(String a, String b) {
    int[][] edits = new int[a.length() + 1][b.length() + 1];
    for (int i = 0; i <= a.length(); i++) {
      for (int j = 0; j <= b.length(); j++) {
        int best = i + j;
        if (i > 0 && j > 0) {
          best = edits[i - 1][j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
          best = Math.min(best, Math.min(edits[i - 1][j], edits[i][j - 1]) + 1);
        }
        if (i > 1
            && j > 1
            && a.charAt(i - 1) == b.charAt(j - 2)
            && a.charAt(i - 2) == b.charAt(j - 1)) {
          best = Math.min(best, edits[i - 2][j - 2] + 1);
        }
        edits[i][j] = best;
      }
    }
    return edits[a.length()][b.length()];
  }
}
