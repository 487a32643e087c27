package io.tidemark.member.datadir;

import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.raftcore.LogLayout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;

/**
 * The sizes of a member's files. A file with several hard links is counted once.
 *
 * @param storeBytes the store, including a replaced store that is still being read
 * @param logBytes the Raft log
 * @param snapshotBytes the files that only snapshots hold, complete or not
 */
public record DiskUsage(long storeBytes, long logBytes, long snapshotBytes) {
  /** Lists the member's files. Blocks on disk I/O. */
  public static DiskUsage of(RaftMemberConfig config) {
    Path member = config.memberDirectory();
    Path raft = LogLayout.storageDirectory(member);
    // The final "." follows the symbolic link of --wal-dir.
    Path log = LogLayout.groupDirectory(member, config.clusterId()).resolve("current/.");
    Set<Object> counted = new HashSet<>();
    return new DiskUsage(
        size(member.resolve("kv"), counted),
        size(log, counted),
        size(raft, counted) + size(member.resolve("checkpoint"), counted));
  }

  private static long size(Path directory, Set<Object> counted) {
    var visitor =
        new SimpleFileVisitor<Path>() {
          long bytes;

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            Object identity = Objects.requireNonNullElse(attributes.fileKey(), file.normalize());
            if (attributes.isRegularFile() && counted.add(identity)) {
              bytes += attributes.size();
            }
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException deletedMeanwhile) {
            return FileVisitResult.CONTINUE;
          }
        };
    try {
      Files.walkFileTree(directory, visitor);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return visitor.bytes;
  }
}
