package io.tidemark.tools.hooks;

import io.tidemark.statemachine.feature.SupportedLevels;
import io.tidemark.statemachine.fixtures.TestLevel;

/**
 * Takes the highest feature level of a member from the system property {@code
 * tidemark.unsafeMaxLevel}. It may be that of the {@link TestLevel}.
 */
public final class ReleaseSimulator implements SupportedLevels.Simulator {
  @Override
  public SupportedLevels levels() {
    SupportedLevels implemented = SupportedLevels.IMPLEMENTED;
    int max = Integer.getInteger("tidemark.unsafeMaxLevel", implemented.max().number());
    return new SupportedLevels(
        TestLevel.addTo(implemented).levels().stream()
            .filter(level -> level.number() <= max)
            .toList());
  }
}
