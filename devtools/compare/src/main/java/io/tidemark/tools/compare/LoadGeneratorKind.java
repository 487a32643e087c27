package io.tidemark.tools.compare;

/** The load generator that runs a row of the comparison. */
enum LoadGeneratorKind {
  /** etcd's {@code tools/benchmark}, which is built on the Go client that most applications use. */
  BENCHMARK("etcd `benchmark`"),
  /** {@code tidemark-bench}, which uses less client CPU time and leaves more to the servers. */
  TIDEMARK_BENCH("`tidemark-bench`");

  private final String markdown;

  LoadGeneratorKind(String markdown) {
    this.markdown = markdown;
  }

  String toMarkdown() {
    return markdown;
  }
}
