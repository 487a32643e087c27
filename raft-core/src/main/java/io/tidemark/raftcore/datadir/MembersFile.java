package io.tidemark.raftcore.datadir;

import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.snapshot.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Keeps in a data directory who the members are and where. What is applied is on disk only when the
 * store flushes; a member that lost it applies its log again, but only once a leader says how much
 * of it counts. If the founders have gone or moved since, nobody would find anybody.
 *
 * <p>{@link #update} is called by one thread at a time, {@link #members} by any.
 */
public final class MembersFile {
  static final String FILE_NAME = "members";
  private static final String VERSION = "1";

  private final Path file;
  private volatile Content content;

  /** The members as they were once the entry at an index was applied. */
  private record Content(long index, List<PeerInfo> members) {}

  private MembersFile(Path file, Content content) {
    this.file = file;
    this.content = content;
  }

  /**
   * Opens the file.
   *
   * @param initialMembers are the members if there is no file yet
   */
  public static MembersFile open(Path directory, List<PeerInfo> initialMembers) throws IOException {
    Path file = directory.resolve(FILE_NAME);
    return new MembersFile(
        file, Files.exists(file) ? read(file) : new Content(-1, List.copyOf(initialMembers)));
  }

  private static Content read(Path file) throws IOException {
    List<String> lines = TextFiles.readLines(file);
    String[] fields = lines.get(0).split(" ", -1);
    if (fields.length != 2 || !fields[0].equals(VERSION)) {
      throw new IOException(file + " has a format that this program doesn't know");
    }
    try {
      return new Content(
          Long.parseLong(fields[1]), PeerListCodec.parse(file, lines.subList(1, lines.size())));
    } catch (NumberFormatException e) {
      throw new IOException(file + " isn't readable", e);
    }
  }

  /** The newest that are known: an entry's, or the founders. */
  public List<PeerInfo> members() {
    return content.members();
  }

  /**
   * Takes down the members after an entry, unless those after a later one are known. On disk when
   * this returns; blocks on it only if something has changed.
   */
  public void update(long index, List<PeerInfo> members) {
    Content current = content;
    if (index < current.index()
        || (current.index() >= 0 && sameMembers(members, current.members()))) {
      return;
    }
    try {
      DurableFiles.writeAtomically(
          file, VERSION + " " + index + "\n" + PeerListCodec.format(members));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    content = new Content(index, List.copyOf(members));
  }

  private static boolean sameMembers(List<PeerInfo> left, List<PeerInfo> right) {
    return PeerListCodec.format(left).equals(PeerListCodec.format(right));
  }
}
