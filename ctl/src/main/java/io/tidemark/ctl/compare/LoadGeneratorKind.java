package io.tidemark.ctl.compare;

/** The program that generates a row's load. */
enum LoadGeneratorKind {
  /** etcd's {@code tools/benchmark}, on the Go client that most applications use. */
  BENCHMARK("etcd `benchmark`"),
  /** The loads of {@code tidemarkctl bench}, which leave more of the CPU to the servers. */
  TIDEMARKCTL("`tidemarkctl bench`");

  private final String markdown;

  LoadGeneratorKind(String markdown) {
    this.markdown = markdown;
  }

  String toMarkdown() {
    return markdown;
  }
}
