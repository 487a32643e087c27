package io.tidemark.values;

import com.github.difflib.DiffUtils;
import com.github.difflib.algorithm.myers.MyersDiffWithLinearSpace;
import com.github.difflib.patch.AbstractDelta;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.Function;

/**
 * Finds the edits between lists with Myers' algorithm. Its time can be quadratic, so the lists of
 * one diff share a budget, after which they count as replaced. Not thread-safe.
 */
final class Edits {
  private static final int MIN_COMPARISONS = 100_000;
  private static final int COMPARISONS_PER_BYTE = 16;
  private static final int MAX_COMPARISONS = 20_000_000;
  private static final int COMPARISONS_PER_REPORT = 1024;

  private final Meter meter;
  private long remainingComparisons;

  private static final class TooManyDifferencesException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    TooManyDifferencesException() {
      super(null, null, false, false); // a value can have thousands of lists
    }
  }

  /** Creates the finder for two values that have {@code bytes} together. */
  Edits(Meter meter, long bytes) {
    this.meter = meter;
    this.remainingComparisons =
        Math.min(MAX_COMPARISONS, MIN_COMPARISONS + COMPARISONS_PER_BYTE * bytes);
  }

  /** The elements {@code [from, to)} of the old list are replaced by {@code [newFrom, newTo)}. */
  record Edit(int from, int to, int newFrom, int newTo) {}

  /** Returns the edits in ascending order. Equal elements lie between any two. */
  List<Edit> betweenLines(List<String> before, List<String> after) {
    Map<String, Integer> ids = new HashMap<>();
    Function<String, Integer> id = line -> ids.computeIfAbsent(line, added -> ids.size());
    return between(before.stream().map(id).toList(), after.stream().map(id).toList());
  }

  /** Like {@link #betweenLines}. Elements are numbers, so that each comparison is one step. */
  List<Edit> between(List<Integer> before, List<Integer> after) {
    meter.work(before.size() + after.size());
    int shorter = Math.min(before.size(), after.size());
    int head = 0;
    while (head < shorter && before.get(head).equals(after.get(head))) {
      head++;
    }
    int end = before.size();
    int newEnd = after.size();
    while (Math.min(end, newEnd) > head && before.get(end - 1).equals(after.get(newEnd - 1))) {
      end--;
      newEnd--;
    }
    List<AbstractDelta<Integer>> deltas;
    try {
      deltas = deltas(before.subList(head, end), after.subList(head, newEnd));
    } catch (TooManyDifferencesException e) {
      return List.of(new Edit(head, end, head, newEnd));
    }
    List<Edit> edits = new ArrayList<>();
    for (AbstractDelta<Integer> delta : deltas) {
      int from = head + delta.getSource().getPosition();
      int newFrom = head + delta.getTarget().getPosition();
      Edit edit =
          new Edit(
              from, from + delta.getSource().size(), newFrom, newFrom + delta.getTarget().size());
      // The library reports a replacement as deletions and insertions.
      if (!edits.isEmpty() && edits.get(edits.size() - 1).to() == from) {
        Edit previous = edits.remove(edits.size() - 1);
        edit = new Edit(previous.from(), edit.to(), previous.newFrom(), edit.newTo());
      }
      edits.add(edit);
    }
    return edits;
  }

  private List<AbstractDelta<Integer>> deltas(List<Integer> before, List<Integer> after) {
    BiPredicate<Integer, Integer> equalizer =
        (a, b) -> {
          if (--remainingComparisons < 0) {
            throw new TooManyDifferencesException();
          }
          if (remainingComparisons % COMPARISONS_PER_REPORT == 0) {
            meter.work(COMPARISONS_PER_REPORT);
          }
          return a.equals(b);
        };
    return DiffUtils.diff(before, after, new MyersDiffWithLinearSpace<>(equalizer)).getDeltas();
  }
}
