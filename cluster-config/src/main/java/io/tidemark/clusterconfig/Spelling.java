package io.tidemark.clusterconfig;

import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;

/** Finds the flag or command that a mistyped word most likely means. */
public final class Spelling {
  private static final int MIN_LENGTH = 3;

  private Spelling() {}

  /**
   * Returns a name that starts with the word, or else the closest one that needs at most two edits
   * or changes a third of the word.
   */
  public static Optional<String> closest(String word, Collection<String> names) {
    int maxEdits = Math.max(2, word.length() / 3);
    return names.stream()
        .filter(name -> word.length() >= MIN_LENGTH && name.length() >= MIN_LENGTH)
        .filter(name -> name.startsWith(word) || edits(word, name) <= maxEdits)
        .min(Comparator.comparingInt(name -> name.startsWith(word) ? 0 : edits(word, name)));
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
