package io.tidemark.tools.hooks;

import io.tidemark.member.apply.ApplyListener;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Gives each member an {@link AppliedEntryDumper} if the system property {@code
 * tidemark.applied.dump} names a directory.
 */
public final class AppliedEntryDumps implements ApplyListener.Provider {
  @Override
  public Optional<ApplyListener> forMember(String name) {
    return Optional.ofNullable(System.getProperty("tidemark.applied.dump"))
        .map(directory -> new AppliedEntryDumper(Path.of(directory, name + ".jsonl")));
  }
}
