package io.tidemark.raftcore.ratis.log;

import io.tidemark.common.io.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * Keeps the bytes that a repair cuts off the Raft log. Damage can look like an interrupted write,
 * and they may then hold acknowledged entries. Compare the {@code .broken} files of etcd's {@code
 * wal.Repair}. The methods block until the file is durable.
 */
final class BrokenFiles {
  private BrokenFiles() {}

  /** Copies a segment from an offset on, without its preallocated zeros, and returns the copy. */
  static Path copyTail(Path segment, byte[] bytes, int offset) throws IOException {
    int end = bytes.length;
    while (end > offset && bytes[end - 1] == 0) {
      end--;
    }
    byte[] tail = Arrays.copyOfRange(bytes, offset, end);
    Path copy = path(segment, offset, tail);
    DurableFiles.writeAtomically(copy, tail);
    return copy;
  }

  /** Takes a whole segment out of the log, and returns its new path. */
  static Path setAside(Path segment) throws IOException {
    Path aside = path(segment, 0, Files.readAllBytes(segment));
    DurableFiles.move(segment, aside);
    return aside;
  }

  /**
   * With the checksum, a repeated repair adds no file, and a later one replaces none. Ratis takes a
   * name that begins like a segment's for a segment.
   */
  private static Path path(Path segment, int offset, byte[] content) {
    CRC32C checksum = new CRC32C();
    checksum.update(content);
    return segment.resolveSibling(
        "cut-"
            + segment.getFileName()
            + "-"
            + offset
            + "-%08x.broken".formatted(checksum.getValue()));
  }
}
