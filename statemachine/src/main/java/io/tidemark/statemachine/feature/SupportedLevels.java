package io.tidemark.statemachine.feature;

import java.util.List;
import java.util.Optional;
import java.util.ServiceLoader;

/**
 * The range of feature levels that a build can apply. Immutable.
 *
 * @param levels consecutive levels in ascending order; not empty
 */
public record SupportedLevels(List<FeatureLevel> levels) {
  /** The levels that this build implements. */
  public static final SupportedLevels IMPLEMENTED =
      new SupportedLevels(
          List.of(FeatureLevel.BASELINE, FeatureLevel.LEVEL_2, FeatureLevel.LEVEL_3));

  /**
   * The levels that members in this JVM support: {@link #IMPLEMENTED}, unless an upgrade test has
   * added a {@link Simulator} to the class path.
   */
  public static final SupportedLevels OF_PROCESS =
      ServiceLoader.load(Simulator.class, Simulator.class.getClassLoader())
          .findFirst()
          .map(Simulator::levels)
          .orElse(IMPLEMENTED);

  /**
   * Makes a process pose as another release. No shipped jar may contain an implementation, because
   * no release can run a cluster that has reached a simulated level.
   */
  public interface Simulator {
    SupportedLevels levels();
  }

  public SupportedLevels {
    levels = List.copyOf(levels);
  }

  public FeatureLevel min() {
    return levels.get(0);
  }

  public FeatureLevel max() {
    return levels.get(levels.size() - 1);
  }

  /** Returns the level with this number, or empty if it is not supported. */
  public Optional<FeatureLevel> find(int number) {
    return levels.stream().filter(level -> level.number() == number).findFirst();
  }

  /** Like {@link #require}, but returns empty if the level is not supported. */
  public Optional<FeatureLevel> find(int number, String release) {
    return find(number).filter(level -> level.release().equals(release));
  }

  /**
   * Returns the level with this number.
   *
   * @param release the first release that supports the level; it distinguishes the test level from
   *     a real one with the same number
   * @throws IllegalStateException if the level is not supported; the message names that level and
   *     the supported range, with their releases
   */
  public FeatureLevel require(int number, String release) {
    return find(number, release)
        .orElseThrow(() ->
            new IllegalStateException(
                "the cluster is at feature level %d (Tidemark %s), but this build supports only levels %d (Tidemark %s) to %d (Tidemark %s); start this member with Tidemark %s or a later release that supports level %d"
                    .formatted(
                        number,
                        release,
                        min().number(),
                        min().release(),
                        max().number(),
                        max().release(),
                        release,
                        number)));
  }
}
