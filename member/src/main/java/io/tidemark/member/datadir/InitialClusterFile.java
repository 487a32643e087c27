package io.tidemark.member.datadir;

import io.tidemark.common.io.DurableFiles;
import io.tidemark.raftcore.config.PeerInfo;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Stores the initial members of the cluster in the data directory. A member that joined later
 * cannot derive them from its flags, and needs them until it has applied the first log entry.
 */
public final class InitialClusterFile {
  private static final String FILE_NAME = "initial-cluster";
  private static final String VERSION = "1";

  private InitialClusterFile() {}

  /** Writes the file atomically and fsyncs it. */
  static void write(Path directory, List<PeerInfo> initialMembers) throws IOException {
    DurableFiles.writeAtomically(
        directory.resolve(FILE_NAME), VERSION + "\n" + PeerListCodec.format(initialMembers));
  }

  /**
   * Reads the initial members.
   *
   * @throws IOException if the file is missing or malformed
   */
  public static List<PeerInfo> read(Path directory) throws IOException {
    Path file = directory.resolve(FILE_NAME);
    List<String> lines = TextFiles.readLines(file);
    if (!lines.get(0).equals(VERSION)) {
      throw new IOException(file + " has an unsupported format version");
    }
    return PeerListCodec.parse(file, lines.subList(1, lines.size()));
  }
}
