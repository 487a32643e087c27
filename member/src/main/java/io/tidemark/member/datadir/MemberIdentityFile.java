package io.tidemark.member.datadir;

import io.tidemark.common.io.DurableFiles;
import io.tidemark.member.config.RaftMemberConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the member ID and cluster ID that a data directory belongs to.
 *
 * <p>The IDs of an initial member are derived from its flags. A member that opened a directory
 * under different IDs would mix two logs in one store and could vote twice in a term, so after the
 * first start the IDs always come from this file.
 */
public final class MemberIdentityFile {
  private static final Logger LOG = LoggerFactory.getLogger(MemberIdentityFile.class);
  private static final String FILE = "identity";
  private static final String VERSION = "1";

  private MemberIdentityFile() {}

  /** A member ID and the ID of its cluster. */
  public record Ids(long memberId, long clusterId) {}

  /**
   * Verifies that a directory belongs to the configured member, or writes the identity file if
   * there is none. Also restricts the directory's permissions, because it contains password hashes.
   * Does not modify the directory of another member.
   *
   * @param directory an existing directory
   * @throws IOException if the directory belongs to another member, or cannot be read or written
   */
  public static void verifyOrCreate(Path directory, RaftMemberConfig config) throws IOException {
    Path file = directory.resolve(FILE);
    if (!Files.exists(file)) {
      write(directory, config);
      InstanceFile.update(config);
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

  /** Writes the member's identity and initial cluster, replacing any previous ones. */
  public static void write(Path directory, RaftMemberConfig config) throws IOException {
    restrictPermissions(directory);
    TimelineFile.write(directory, config.directory());
    InitialClusterFile.write(directory, config.initialMembers());
    // The identity file is written last, because it marks the directory as initialized.
    DurableFiles.writeAtomically(
        directory.resolve(FILE), format(config.memberId(), config.clusterId()));
  }

  /**
   * Sets mode 0700 unless the mode is 0770, which Kubernetes' {@code fsGroup} uses to share a
   * volume between user IDs. As in etcd, a failure does not prevent the start.
   */
  public static void restrictPermissions(Path directory) {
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

  /** Returns the stored IDs, or empty if the directory is new. */
  public static Optional<Ids> read(Path directory) throws IOException {

    Path file = directory.resolve(FILE);
    return Files.exists(file) ? Optional.of(parse(file)) : Optional.empty();
  }

  /** Returns {@code configured} with the stored identity in place of that from the flags. */
  public static RaftMemberConfig storedConfig(Path directory, Ids ids, RaftMemberConfig configured)
      throws IOException {
    return configured
        .withIdentity(ids.clusterId(), ids.memberId(), InitialClusterFile.read(directory))
        .withDirectory(TimelineFile.open(directory, ids.clusterId()).identity());
  }

  private static Ids parse(Path file) throws IOException {
    String[] fields = TextFiles.readLines(file).get(0).strip().split(" ", -1);
    if (fields.length != 3 || !fields[0].equals(VERSION)) {
      throw new IOException(
          file
              + " has format version '"
              + fields[0]
              + "', but the supported version is '"
              + VERSION
              + "'");
    }
    try {
      return new Ids(Long.parseUnsignedLong(fields[1], 16), Long.parseUnsignedLong(fields[2], 16));
    } catch (NumberFormatException e) {
      throw new IOException(file + " contains an invalid member or cluster ID", e);
    }
  }

  private static String format(long memberId, long clusterId) {
    return String.format("%s %x %x\n", VERSION, memberId, clusterId);
  }
}
