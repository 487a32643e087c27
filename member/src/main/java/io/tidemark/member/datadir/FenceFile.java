package io.tidemark.member.datadir;

import com.google.common.util.concurrent.Uninterruptibles;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.common.io.DurableFiles;
import io.tidemark.raftcore.WrongClusterException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Records that a member's timeline is fenced, so that the member does not start again while the
 * recovered cluster is out of reach. The methods take the {@code member} directory, and block on
 * disk I/O.
 */
public final class FenceFile {
  private static final String FILE_NAME = "fenced";

  private FenceFile() {}

  /**
   * Records the fence durably, and returns the error with which the member stops. Waits for at most
   * a second, because a member whose disk has stalled must stop too.
   */
  public static WrongClusterException record(Path directory, String timeline) {
    WrongClusterException error = error(directory, timeline);
    Runnable write =
        () -> {
          try {
            DurableFiles.writeAtomically(directory.resolve(FILE_NAME), timeline + "\n");
          } catch (IOException e) {
            error.addSuppressed(e);
          }
        };
    Thread writer = DaemonThreads.create("tidemark-fence-writer", write);
    writer.start();
    Uninterruptibles.joinUninterruptibly(writer, Duration.ofSeconds(1));
    return error;
  }

  /** Returns whether this timeline is recorded. A member that is forced itself gets another one. */
  public static boolean isFenced(Path directory, String timeline) throws IOException {
    Path file = directory.resolve(FILE_NAME);
    return !Files.notExists(file) && TextFiles.readLines(file).contains(timeline);
  }

  static void requireNotFenced(Path directory, String timeline) throws IOException {
    if (isFenced(directory, timeline)) {
      throw error(directory, timeline);
    }
  }

  private static WrongClusterException error(Path directory, String timeline) {
    return new WrongClusterException(
        ("this member has been permanently removed from the cluster, because a voter has fenced"
                + " timeline %s with --force-new-cluster. Move the data directory aside, as it may"
                + " have writes that the new cluster lacks, and add the member again with an empty"
                + " one. To return to the old cluster instead, stop the new one for good and delete %s")
            .formatted(timeline, directory.resolve(FILE_NAME)));
  }
}
