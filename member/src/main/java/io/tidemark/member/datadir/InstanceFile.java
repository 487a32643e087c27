package io.tidemark.member.datadir;

import io.tidemark.common.io.DurableFiles;
import io.tidemark.member.config.AutopilotConfig;
import io.tidemark.member.config.RaftMemberConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Stores the {@code --instance-id} under which a member last belonged to its cluster. A pod whose
 * member was removed must stay out although its container restarts, whereas a later pod with the
 * same volume is meant to join. All methods block on disk I/O.
 */
public final class InstanceFile {
  private static final String FILE_NAME = "instance";

  private InstanceFile() {}

  /** Returns whether an instance ID is configured, and differs from the stored one. */
  public static boolean isNewInstance(RaftMemberConfig config) throws IOException {
    return !content(config).isBlank()
        && (Files.notExists(file(config))
            || !Files.readString(file(config)).equals(content(config)));
  }

  /** Stores the configured instance ID, if there is one. */
  public static void update(RaftMemberConfig config) throws IOException {
    if (isNewInstance(config)) {
      DurableFiles.writeAtomically(file(config), content(config));
    }
  }

  private static Path file(RaftMemberConfig config) {
    return config.memberDirectory().resolve(FILE_NAME);
  }

  private static String content(RaftMemberConfig config) {
    AutopilotConfig autopilot = config.backgroundTasks().autopilot();
    return (autopilot == null ? "" : autopilot.instanceId()) + "\n";
  }
}
