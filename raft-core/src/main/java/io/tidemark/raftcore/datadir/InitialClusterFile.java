package io.tidemark.raftcore.datadir;

import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.snapshot.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Keeps in a data directory with which members the cluster began: a member that joined can't work
 * that out from its flags, and needs it until its first entry is applied.
 */
public final class InitialClusterFile {
  static final String FILE_NAME = "founders";
  private static final String VERSION = "1";

  private InitialClusterFile() {}

  /** Writes the file; on disk when this returns. */
  static void write(Path directory, List<PeerInfo> initialMembers) throws IOException {
    DurableFiles.writeAtomically(
        directory.resolve(FILE_NAME), VERSION + "\n" + PeerListCodec.format(initialMembers));
  }

  /**
   * Reads the file.
   *
   * @throws IOException if there is none, or it isn't readable
   */
  public static List<PeerInfo> read(Path directory) throws IOException {
    Path file = directory.resolve(FILE_NAME);
    List<String> lines = TextFiles.readLines(file);
    if (!lines.get(0).equals(VERSION)) {
      throw new IOException(file + " has a format that this program doesn't know");
    }
    return PeerListCodec.parse(file, lines.subList(1, lines.size()));
  }
}
