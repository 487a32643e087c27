package io.tidemark.member.config;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The location and durability of the Raft log.
 *
 * @param directory {@code --wal-dir}, or null to keep the log in the data directory
 * @param fsync false with {@code --unsafe-no-fsync}: entries are then acknowledged once they are in
 *     the page cache, so they survive a crash of the process but not of the machine
 */
public record WalConfig(@Nullable Path directory, boolean fsync) {
  /** Keeps the log in the data directory, with fsync enabled. */
  public static final WalConfig DEFAULTS = new WalConfig(null, true);
}
