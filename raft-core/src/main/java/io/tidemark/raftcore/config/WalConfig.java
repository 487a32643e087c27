package io.tidemark.raftcore.config;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Where and how the Raft log is written.
 *
 * @param directory {@code --wal-dir}; null keeps the log in the data directory
 * @param fsync false with {@code --unsafe-no-fsync}: entries are acknowledged once the kernel has
 *     them, which survives a crash of the process but not of the machine
 */
public record WalConfig(@Nullable Path directory, boolean fsync) {
  /** In the data directory, and durable. */
  public static final WalConfig DEFAULTS = new WalConfig(null, true);
}
