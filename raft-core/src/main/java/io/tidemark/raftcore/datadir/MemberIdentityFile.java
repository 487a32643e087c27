package io.tidemark.raftcore.datadir;

import io.tidemark.raftcore.config.PeerInfo;
import io.tidemark.raftcore.config.RaftMemberConfig;
import io.tidemark.raftcore.snapshot.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Says in a data directory which member of which cluster it belongs to. A founder's ids follow from
 * the flags; a member that opened a directory under other ids would mix two logs in one store, and
 * could vote twice. After the first start, every member takes its ids from here.
 */
public final class MemberIdentityFile {
  private static final Logger LOG = LoggerFactory.getLogger(MemberIdentityFile.class);
  private static final String FILE = "owner";
  private static final String VERSION = "1";

  private MemberIdentityFile() {}

  /** A member and its cluster. */
  public record Ids(long memberId, long clusterId) {}

  /**
   * Makes sure that a directory belongs to a member, and marks it as that member's if it is new. It
   * is closed to other users, since it holds hashes of passwords. Nothing is changed if it is
   * another one's.
   *
   * @param directory exists
   * @throws IOException if the directory is another member's, or can't be read or written
   */
  public static void verifyOrCreate(Path directory, RaftMemberConfig config) throws IOException {
    Path file = directory.resolve(FILE);
    if (!Files.exists(file)) {
      write(directory, config);
      return;
    }
    Ids stored = parse(file);
    if (stored.memberId() == config.memberId() && stored.clusterId() == config.clusterId()) {
      restrictPermissions(directory);
      return;
    }
    throw new IOException(
        String.format(
            "data directory %s belongs to member %s of cluster %s, not to member %x of cluster %x",
            config.dataDirectory(),
            Long.toHexString(stored.memberId()),
            Long.toHexString(stored.clusterId()),
            config.memberId(),
            config.clusterId()));
  }

  /** Marks a directory as a member's, whatever it was before. */
  public static void write(Path directory, RaftMemberConfig config) throws IOException {
    restrictPermissions(directory);
    InitialClusterFile.write(
        directory, config.initialMembers()); // before: the owner makes it count
    DurableFiles.writeAtomically(
        directory.resolve(FILE), format(config.memberId(), config.clusterId()));
  }

  /**
   * Sets mode 0700, unless it is 0770: Kubernetes' {@code fsGroup} shares a volume that way between
   * user ids. As in etcd, wrong permissions do not stop a start.
   */
  static void restrictPermissions(Path directory) {
    try {
      String mode = PosixFilePermissions.toString(Files.getPosixFilePermissions(directory));
      if (!mode.equals("rwx------") && !mode.equals("rwxrwx---")) {
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx------"));
      }
    } catch (UnsupportedOperationException noSuchPermissions) {
      // The file system has no POSIX permissions.
    } catch (IOException e) {
      LOG.atWarn()
          .addKeyValue("path", directory)
          .addKeyValue("error", e.toString())
          .log("failed to restrict the permissions of a directory; the recommended mode is 0700");
    }
  }

  /** Whose directory it is; nobody's if it is new. */
  public static Optional<Ids> read(Path directory) throws IOException {
    Path file = directory.resolve(FILE);
    return Files.exists(file) ? Optional.of(parse(file)) : Optional.empty();
  }

  /** The settings of a directory's owner, whatever ids and founders the flags give. */
  public static RaftMemberConfig storedConfig(Path directory, Ids ids, RaftMemberConfig configured)
      throws IOException {
    List<PeerInfo> initialMembers =
        Files.exists(directory.resolve(InitialClusterFile.FILE_NAME))
            ? InitialClusterFile.read(directory)
            : configured.initialMembers();
    return configured.withIdentity(ids.clusterId(), ids.memberId(), initialMembers);
  }

  private static Ids parse(Path file) throws IOException {
    String[] fields = TextFiles.readLines(file).get(0).strip().split(" ", -1);
    if (fields.length != 3 || !fields[0].equals(VERSION)) {
      throw new IOException(
          file + " has format '" + fields[0] + "', this program knows '" + VERSION + "'");
    }
    try {
      return new Ids(Long.parseUnsignedLong(fields[1], 16), Long.parseUnsignedLong(fields[2], 16));
    } catch (NumberFormatException e) {
      throw new IOException(file + " names no member", e);
    }
  }

  private static String format(long memberId, long clusterId) {
    return String.format("%s %x %x\n", VERSION, memberId, clusterId);
  }
}
