package io.tidemark.member.datadir;

import io.tidemark.common.io.DurableFiles;
import io.tidemark.raftcore.config.PeerInfo;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Stores the IDs and peer URLs of the current members in the data directory.
 *
 * <p>Applied membership changes reach the disk only when the store flushes. After a crash a member
 * reapplies them from its log, but only once a leader has sent it the commit index. Without this
 * file, members could not reach each other to elect that leader if the initial members had been
 * removed or had changed their URLs.
 *
 * <p>{@link #update} must be called by one thread at a time; {@link #members} is thread-safe.
 */
public final class MembersFile {
  static final String FILE_NAME = "members";
  private static final String VERSION = "1";

  private final Path file;
  private volatile Content content;

  /** The members after the entry at {@code index} was applied. */
  private record Content(long index, List<PeerInfo> members) {}

  private MembersFile(Path file, Content content) {
    this.file = file;
    this.content = content;
  }

  /**
   * Reads the file, if it exists.
   *
   * @param initialMembers the members to use if there is no file yet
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
      throw new IOException(file + " has an unsupported format version");
    }
    try {
      return new Content(
          Long.parseLong(fields[1]), PeerListCodec.parse(file, lines.subList(1, lines.size())));
    } catch (NumberFormatException e) {
      throw new IOException(file + " contains an invalid log index", e);
    }
  }

  /** Returns the latest stored members, or the initial members if none were stored. */
  public List<PeerInfo> members() {
    return content.members();
  }

  /**
   * Stores the members as of the entry at {@code index}, unless those of a later entry are stored
   * already. Blocks on an fsync only if the members have changed.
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
