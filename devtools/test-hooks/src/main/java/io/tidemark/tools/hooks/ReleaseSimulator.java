package io.tidemark.tools.hooks;

import io.tidemark.statemachine.feature.SupportedLevels;

/**
 * Takes the highest feature level of a member from the system property {@code
 * tidemark.unsafeMaxLevel}. It may be that of {@link SupportedLevels#withTestLevel}.
 */
public final class ReleaseSimulator implements SupportedLevels.Simulator {
  @Override
  public SupportedLevels levels() {
    SupportedLevels implemented = SupportedLevels.IMPLEMENTED;
    int max = Integer.getInteger("tidemark.unsafeMaxLevel", implemented.max().number());
    return new SupportedLevels(
        implemented.withTestLevel().levels().stream()
            .filter(level -> level.number() <= max)
            .toList());
  }
}
