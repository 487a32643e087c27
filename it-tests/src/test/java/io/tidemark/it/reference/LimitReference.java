package io.tidemark.it.reference;

import io.tidemark.common.concurrent.ThreadCounts;
import io.tidemark.common.memory.MemoryBudget.Heap;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Generates the values of limits from constants and from the memory budget. */
final class LimitReference {
  private static final List<String> UNITS = List.of("B", "KiB", "MiB", "GiB");
  private static final List<Long> BUDGETS = List.of(512L << 20, 2L << 30, 8L << 30);

  private LimitReference() {}

  /**
   * Returns a number, or the seconds of a duration.
   *
   * @param path a class below {@code io.tidemark} and a chain of fields: {@code
   *     package.Class#CONSTANT#field}
   */
  static long constant(String path) throws ReflectiveOperationException {
    List<String> names = List.of(path.split("#", -1));
    Object value = Reflection.type(names.get(0));
    for (String name : names.subList(1, names.size())) {
      value = Reflection.field(value, name);
    }
    return value instanceof Duration duration ? duration.toSeconds() : ((Number) value).longValue();
  }

  static String count(long count) {
    return String.format(Locale.ROOT, "%,d", count);
  }

  static String bytes(long bytes) {
    int unit = (63 - Long.numberOfLeadingZeros(bytes)) / 10;
    BigDecimal amount = BigDecimal.valueOf(Math.round(10.0 * bytes / (1L << (10 * unit))), 1);
    return amount.stripTrailingZeros().toPlainString() + " " + UNITS.get(unit);
  }

  static String memoryLimits() throws ReflectiveOperationException {
    long perConnection = constant("server.flow.TransportLimits#BYTES_PER_CONNECTION");
    String budgets = BUDGETS.stream().map(LimitReference::bytes).collect(Collectors.joining(" | "));
    return Markdown.row("Memory budget", budgets)
        + "|---".repeat(BUDGETS.size() + 1)
        + "|\n"
        + row(
            "Keys that a range sorts, or a list of leases or their keys",
            heap -> bytes(heap.largestReadBytes()))
        + row(
            "Connections, streams, watchers and requests together",
            heap -> bytes(heap.clientBytes()))
        + row("Client connections", heap -> count(heap.clientBytes() / perConnection));
  }

  /** The launcher gives the heap half of the budget, or 3/8 of a small one. */
  private static String row(String name, Function<Heap, String> limit) {
    return Markdown.row(
        name,
        BUDGETS.stream()
            .map(budget ->
                limit.apply(
                    new Heap(
                        budget < 768 << 20 ? budget * 3 / 8 : budget / 2, ThreadCounts.current())))
            .collect(Collectors.joining(" | ")));
  }
}
