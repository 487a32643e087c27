package io.tidemark.member.datadir;

import io.tidemark.common.io.DurableFiles;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.raftcore.LogLayout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code --wal-dir}.
 *
 * <p>Ratis stores the log, term and vote in its {@code current} directory, next to the snapshots.
 * Snapshots are hard links into the store and must stay on its file system. Therefore only {@code
 * current} is moved: it becomes a symbolic link to a subdirectory of the WAL directory that is
 * named after the cluster ID and member ID.
 *
 * <p>A member that started with an empty or foreign log could vote twice in a term and lose
 * acknowledged writes, so any mismatch between the two directories is rejected. The log has its own
 * lock file, because Ratis's lock is in the data directory and a copy of that directory links to
 * the same log.
 *
 * <p>Used by the starting thread, and closed once by any thread. Blocks on disk I/O.
 */
public final class WalDirectory implements AutoCloseable {
  /** The name of the lock file next to the log segments, held while a member uses them. */
  public static final String LOCK_FILE = "wal.lock";

  private static final String RAFT_META_FILE = "raft-meta";

  /**
   * The content that Ratis writes when it formats its storage. It is written here instead, because
   * formatting would delete the link.
   */
  private static final String INITIAL_META = "term=0\nvotedFor=\n";

  /**
   * The logs that this process has locked. Closing any descriptor of a file releases the process's
   * POSIX locks on it, so a second member in this JVM must not even open the lock file.
   */
  private static final Set<Path> LOCKED = ConcurrentHashMap.newKeySet();

  private final Path current;
  private final Path target;
  private final Path realTarget;
  private final FileChannel lock;

  private WalDirectory(Path current, Path target, Path realTarget, FileChannel lock) {
    this.current = current;
    this.target = target;
    this.realTarget = realTarget;
    this.lock = lock;
  }

  /**
   * Checks that the log is in the configured location, and locks it. Does not modify the data
   * directory.
   *
   * @return the locked directory, or null if {@code --wal-dir} is not set
   * @throws IOException if the log is elsewhere or in use, or its directory is not writable
   */
  public static @Nullable WalDirectory lock(RaftMemberConfig config, MemberMetadata metadata)
      throws IOException {
    Path member = config.memberDirectory();
    Path group = LogLayout.groupDirectory(member, config.clusterId());
    Path current = group.resolve("current");
    Path linked = Files.isSymbolicLink(current) ? Files.readSymbolicLink(current) : null;
    Path wal = config.wal().directory();
    if (wal == null) {
      if (isCopy(current)) {
        throw copiedLog(current, null, config);
      }
      if (linked != null) {
        throw new IOException(
            "the Raft log of this member is outside its data directory; start it with --wal-dir="
                + linked.getParent());
      }
      return null;
    }

    Path target =
        wal.toAbsolutePath().resolve("%x-%x".formatted(config.clusterId(), config.memberId()));
    boolean hasLog = Files.exists(target.resolve(RAFT_META_FILE));
    requireNoOtherLog(current, target, hasLog, config);
    boolean logCreated = metadata.fields().getLogCreated();
    if (logCreated && !hasLog) {
      throw new IOException(
          "--wal-dir=%s does not contain the Raft log of this member (%s); check the flag and the mount%s"
              .formatted(
                  wal,
                  target.resolve(RAFT_META_FILE),
                  linked == null ? "" : "; it was last in " + linked));
    }
    if (!logCreated && hasLog && linked == null) {
      throw new IOException(
          ("--wal-dir=%s already contains a Raft log of this member (%s), but data directory %s has"
                  + " never used it; check --data-dir, or remove that log to start without it")
              .formatted(wal, target, config.dataDirectory()));
    }

    return acquire(current, target);
  }

  /** Fails if the data directory holds or links to a log other than the one in {@code target}. */
  private static void requireNoOtherLog(
      Path current, Path target, boolean hasLog, RaftMemberConfig config) throws IOException {
    boolean inDataDirectory = Files.isDirectory(current, LinkOption.NOFOLLOW_LINKS);
    if (isCopy(current) || (inDataDirectory && hasLog)) {
      if (hasLog) {
        acquire(current, target).close(); // the remedy must not move the log of a running member
      }
      throw copiedLog(current, hasLog ? target : null, config);
    }
    if (inDataDirectory) {
      throw new IOException(
          ("--wal-dir is set, but the Raft log is in the data directory; start without the flag, or"
                  + " move the log: mkdir -p %s && %s && sync")
              .formatted(quote(target), move(current, target)));
    }
    if (hasLog
        && Files.exists(current.resolve(RAFT_META_FILE))
        && !Files.isSameFile(current, target)) {
      Path linked = Files.readSymbolicLink(current);
      throw new IOException(
          ("this data directory last used the Raft log in %s, and the copy in --wal-dir may lack"
                  + " later writes and votes; start with --wal-dir=%s. Only if both directories were"
                  + " copied together and the member has not run since, run:\n  rm %s")
              .formatted(linked, linked.getParent(), quote(current)));
    }
  }

  /** Only a log in a WAL directory gets a lock file, so a copy has followed the link. */
  private static boolean isCopy(Path current) {
    return !Files.isSymbolicLink(current) && Files.exists(current.resolve(LOCK_FILE));
  }

  /**
   * Returns the error for a log that was copied into the data directory.
   *
   * @param original the log in {@code --wal-dir}, or null if there is none
   */
  private static IOException copiedLog(
      Path current, @Nullable Path original, RaftMemberConfig config) {
    String old = ".old-" + System.currentTimeMillis();
    return new IOException(
        "the data directory holds a copy of the Raft log of a --wal-dir, which may lack later writes"
            + " and votes; nothing was changed. To use the log in --wal-dir, set that flag and run:\n  "
            + move(current, config.dataDirectory().resolve("log" + old))
            + "\nOnly if that log is lost or incomplete and the member has not run since the copy"
            + " was made, or to return a single-member cluster to the copy, run:\n  rm -f "
            + quote(current.resolve(LOCK_FILE))
            + (original == null ? "" : " && " + move(original, Path.of(original + old))));
  }

  private static String move(Path from, Path to) {
    return "mv -T " + quote(from) + " " + quote(to);
  }

  private static String quote(Path path) {
    return "'" + path.toAbsolutePath().toString().replace("'", "'\\''") + "'";
  }

  private static WalDirectory acquire(Path current, Path target) throws IOException {
    Path realTarget = Files.createDirectories(target).toRealPath();
    if (LOCKED.add(realTarget)) {
      FileChannel lock = null;
      try {
        lock = tryLock(target.resolve(LOCK_FILE));
        if (lock != null) {
          return new WalDirectory(current, target, realTarget, lock);
        }
      } finally {
        if (lock == null) {
          LOCKED.remove(realTarget);
        }
      }
    }
    throw new IOException(
        ("the Raft log in %s is locked by a running member; stop that member, or give a copy of its"
                + " data directory a copy of its --wal-dir too")
            .formatted(target));
  }

  private static @Nullable FileChannel tryLock(Path file) throws IOException {
    FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    boolean locked = false;
    try {
      locked = channel.tryLock() != null;
      return locked ? channel : null;
    } finally {
      if (!locked) {
        channel.close();
      }
    }
  }

  /** Creates or updates the symbolic link to the log, and creates an empty log if there is none. */
  public void link() throws IOException {
    // Create the link first: after a crash it proves that the new log belongs to this data
    // directory.
    DurableFiles.createDirectories(target);
    Path group = DurableFiles.createDirectories(Objects.requireNonNull(current.getParent()));
    if (!Files.isSymbolicLink(current) || !target.equals(Files.readSymbolicLink(current))) {
      Files.deleteIfExists(current);
      Files.createSymbolicLink(current, target);
    }
    DurableFiles.fsyncDirectory(group);
    if (!Files.exists(target.resolve(RAFT_META_FILE))) {
      DurableFiles.writeAtomically(target.resolve(RAFT_META_FILE), INITIAL_META);
    }
    // Log entries contain keys, values and password hashes.
    MemberStorage.restrictPermissions(target);
  }

  /** Releases the lock. */
  @Override
  public void close() {
    try {
      lock.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      LOCKED.remove(realTarget);
    }
  }
}
