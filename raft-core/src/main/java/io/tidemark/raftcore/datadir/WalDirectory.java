package io.tidemark.raftcore.datadir;

import io.tidemark.raftcore.config.RaftMemberConfig;
import io.tidemark.raftcore.ratis.RatisNode;
import io.tidemark.raftcore.snapshot.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;

/**
 * Implements {@code --wal-dir}. Ratis keeps the log, term and vote in {@code current}, beside the
 * snapshots, which are hard links into the store and must stay on its file system. So {@code
 * current} alone becomes a symbolic link to a directory in the WAL directory that is named after
 * the cluster and the member.
 *
 * <p>A member that started with an empty or another log could vote twice in a term and lose
 * acknowledged writes, so every mismatch is rejected. Thread: the one that starts the member.
 */
public final class WalDirectory {
  private static final String RAFT_META_FILE = "raft-meta";

  /** What Ratis writes when it formats its storage; formatting would also delete the link. */
  private static final String INITIAL_META = "term=0\nvotedFor=\n";

  private WalDirectory() {}

  /**
   * Checks that the log is where the settings say, and creates or updates the link to it.
   *
   * @throws IOException if the log is elsewhere; nothing has been changed then
   */
  public static void attach(RaftMemberConfig config) throws IOException {
    Path member = config.dataDirectory().resolve("member");
    Path group = member.resolve("raft").resolve(RatisNode.group(config.clusterId()).toString());
    Path current = group.resolve("current");
    Path linked = Files.isSymbolicLink(current) ? Files.readSymbolicLink(current) : null;
    Path wal = config.wal().directory();
    if (wal == null) {
      if (linked != null) {
        throw new IOException(
            "the Raft log of this member is outside its data directory; start it with --wal-dir="
                + linked.getParent());
      }
      return;
    }

    Path target =
        wal.toAbsolutePath().resolve("%x-%x".formatted(config.clusterId(), config.memberId()));
    if (Files.isDirectory(current, LinkOption.NOFOLLOW_LINKS)) {
      throw new IOException(
          ("--wal-dir is set, but the Raft log is in the data directory; start without the flag, or"
                  + " move the log: mkdir -p '%s' && mv -T '%s' '%s' && sync")
              .formatted(target.getParent(), current.toAbsolutePath(), target));
    }
    boolean hasLog = Files.exists(target.resolve(RAFT_META_FILE));
    boolean logCreated = Files.exists(member.resolve(StorageOpener.LOG_CREATED_MARKER));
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

    // The link comes first: after a crash it shows that the new log is this data directory's.
    if (!target.equals(linked)) {
      Files.createDirectories(group);
      Files.deleteIfExists(current);
      Files.createSymbolicLink(current, target);
      DurableFiles.fsyncDirectory(group);
    }
    if (!hasLog) {
      Files.createDirectories(target);
      DurableFiles.writeAtomically(target.resolve(RAFT_META_FILE), INITIAL_META);
      for (Path parent = target.getParent(); parent != null; parent = parent.getParent()) {
        if (Files.isWritable(parent)) {
          DurableFiles.fsyncDirectory(parent);
        }
      }
    }
    // Log entries contain keys, values and password hashes.
    MemberIdentityFile.restrictPermissions(target);
  }
}
