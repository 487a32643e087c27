package io.tidemark.tools.chaos.nemesis;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Locates and modifies the Raft log files of a stopped member. */
final class RaftLogFiles {
  private static final int HEADER_BYTES = 8;
  private static final int CHECKSUM_BYTES = 4;

  private final Path raftDir;

  RaftLogFiles(Path dataDirectory) {
    this.raftDir = dataDirectory.resolve("member").resolve("raft");
  }

  Path metaFile() {
    return filesMatching("raft-meta").get(0);
  }

  /** Returns the open segment, if there is one. */
  Optional<Path> openSegment() {
    return filesMatching("log_inprogress_\\d+").stream().findFirst();
  }

  /** Returns the closed segments, oldest first. */
  List<Path> closedSegments() {
    return filesMatching("log_\\d+-\\d+").stream()
        .sorted(
            Comparator.comparingLong(
                file -> Long.parseLong(file.getFileName().toString().split("[_-]", -1)[1])))
        .toList();
  }

  private List<Path> filesMatching(String pattern) {
    try (Stream<Path> files = Files.walk(raftDir)) {
      return files.filter(file -> file.getFileName().toString().matches(pattern)).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the offset at which a segment's records end and its zero padding begins. */
  static int endOfRecords(byte[] segment) {
    int offset = HEADER_BYTES;
    while (offset < segment.length && segment[offset] != 0) {
      int length = 0;
      int shift = 0;
      byte part;
      do {
        part = segment[offset++];
        length |= (part & 0x7f) << shift;
        shift += 7;
      } while (part < 0);
      offset += length + CHECKSUM_BYTES;
    }
    return Math.min(offset, segment.length);
  }

  /**
   * Appends a torn record, as left by a power failure: the length prefix and the first few hundred
   * bytes are present, and the remainder is zeros.
   */
  static void appendTornRecord(Path segment) {
    try (FileChannel file =
        FileChannel.open(segment, StandardOpenOption.WRITE, StandardOpenOption.READ)) {
      int end = endOfRecords(Files.readAllBytes(segment));
      ByteBuffer torn = ByteBuffer.allocate(4_000);
      torn.put((byte) 0x9c).put((byte) 0x1f); // the record length, 3,996, as a varint
      while (torn.position() < 300) {
        torn.put((byte) 'x');
      }
      torn.rewind();
      file.write(torn, end);
      file.write(ByteBuffer.allocate(600), end + 4_000L);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
