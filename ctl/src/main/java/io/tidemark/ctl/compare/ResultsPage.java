package io.tidemark.ctl.compare;

import java.util.ArrayList;
import java.util.List;

/**
 * A comparison as a page for people, in Markdown.
 *
 * @param conditions what it was measured on and how, as one sentence
 * @param cold the first seconds of both, before any warm-up
 */
record ResultsPage(String conditions, List<RowResult> cold, List<RowResult> warm) {
  private static final String HEADER =
      """
      | Load | op/s | ratio | p50 ms | ratio | p99 ms | ratio | CPU s per M ops | RSS MiB | client's cores | |
      |---|---|---|---|---|---|---|---|---|---|---|""";

  ResultsPage {
    cold = List.copyOf(cold);
    warm = List.copyOf(warm);
  }

  String toText() {
    List<String> lines = new ArrayList<>();
    lines.add("# Tidemark beside etcd");
    lines.add("");
    lines.add("Written by `scripts/compare`. " + conditions);
    lines.add(
        "Pairs of figures are etcd / Tidemark, medians; ratios are Tidemark's to etcd's, pair by"
            + " pair: median, least and greatest. CPU and memory are those of all members.");
    table("Warm", warm, lines);
    table("Cold: the first seconds after the start, one run", cold, lines);
    return String.join("\n", lines) + "\n";
  }

  private static void table(String title, List<RowResult> rows, List<String> lines) {
    lines.addAll(List.of("", "## " + title, "", HEADER));
    rows.forEach(row -> lines.add(row.toMarkdown()));
  }
}
