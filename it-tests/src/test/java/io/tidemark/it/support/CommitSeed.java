package io.tidemark.it.support;

import io.tidemark.it.process.Command;
import io.tidemark.it.process.Product;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;

/**
 * A seed that is fixed for a commit and grows by one with the next, for tests that rotate cases.
 */
public final class CommitSeed {
  private static final Duration GIT_TIMEOUT = Duration.ofSeconds(30);

  private CommitSeed() {}

  /**
   * Returns {@code -Dit.seed} if it is set, or else the number of commits up to the checkout's. A
   * shallow clone cannot count them and uses the commit's hash; outside a Git repository the seed
   * is the current time.
   */
  public static long get() {
    return Long.getLong("it.seed", ofCommit().orElseGet(System::currentTimeMillis));
  }

  private static Optional<Long> ofCommit() {
    if (git("rev-parse", "--is-shallow-repository").equals(Optional.of("false"))) {
      return git("rev-list", "--count", "HEAD").map(Long::parseLong);
    }
    return git("rev-parse", "HEAD").map(hash -> Long.parseLong(hash.substring(0, 8), 16));
  }

  private static Optional<String> git(String... arguments) {
    try {
      Command.Ended git = Command.of("git").with(arguments).in(Product.checkout()).run(GIT_TIMEOUT);
      return git.code() == 0 ? Optional.of(git.out().strip()) : Optional.empty();
    } catch (UncheckedIOException notInstalled) {
      return Optional.empty();
    }
  }
}
