package io.tidemark.values;

import com.github.difflib.DiffUtils;
import com.github.difflib.algorithm.myers.MyersDiffWithLinearSpace;
import com.github.difflib.patch.AbstractDelta;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;

/** Finds the edits between two lists with Myers' algorithm, in bounded time. */
final class Edits {
  /** The algorithm's time can be quadratic. After this many steps, the lists count as replaced. */
  private static final int MAX_COMPARISONS = 20_000_000;

  private static final class TooManyDifferencesException extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  private Edits() {}

  /** The elements {@code [from, to)} of the old list are replaced by {@code [newFrom, newTo)}. */
  record Edit(int from, int to, int newFrom, int newTo) {}

  /** Returns the edits in ascending order. Equal elements lie between any two. */
  static <T> List<Edit> between(List<T> before, List<T> after) {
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
    List<AbstractDelta<T>> deltas;
    try {
      deltas = deltas(before.subList(head, end), after.subList(head, newEnd));
    } catch (TooManyDifferencesException e) {
      return List.of(new Edit(head, end, head, newEnd));
    }
    List<Edit> edits = new ArrayList<>();
    for (AbstractDelta<T> delta : deltas) {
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

  private static <T> List<AbstractDelta<T>> deltas(List<T> before, List<T> after) {
    int[] comparisons = {0};
    BiPredicate<T, T> equalizer =
        (a, b) -> {
          if (++comparisons[0] > MAX_COMPARISONS) {
            throw new TooManyDifferencesException();
          }
          return a.equals(b);
        };
    return DiffUtils.diff(before, after, new MyersDiffWithLinearSpace<>(equalizer)).getDeltas();
  }
}
