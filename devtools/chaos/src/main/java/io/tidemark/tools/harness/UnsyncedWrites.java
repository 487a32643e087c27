package io.tidemark.tools.harness;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The writes that a process never fsynced, read from the journal of {@code powerloss.c}. {@link
 * UnsyncedEntries} holds its changes of directories.
 */
public final class UnsyncedWrites {
  private static final int HEADER_WORDS = 6;
  private static final long WRITE = 1;
  private static final long SYNC = 2;
  private static final long TRUNCATE = 6;
  private static final int SECTOR_BYTES = 512;

  /**
   * The undo record of one write or truncation.
   *
   * @param offset the file offset of the write
   * @param size the file size before the write
   * @param overwritten the previous contents at that offset, up to the previous end of the file
   */
  private record Write(long offset, long size, byte[] overwritten, boolean truncation) {}

  /**
   * The data lost in a simulated power failure.
   *
   * @param bytes the number of bytes truncated or reverted
   * @param files the names of the affected files
   * @param logBytes the portion of {@code bytes} that was in Raft log segments
   * @param entries the creations, deletions and renames that were undone, oldest first
   */
  public record Loss(long bytes, Set<String> files, long logBytes, List<String> entries) {}

  /** The unsynced writes by inode, newest first. */
  private final Map<Long, Deque<Write>> writes = new HashMap<>();

  private final UnsyncedEntries entries;

  private UnsyncedWrites(UnsyncedEntries entries) {
    this.entries = entries;
  }

  /**
   * Collects the writes that no fsync covered from the journal that {@code powerloss.c} kept for an
   * exited process.
   */
  static UnsyncedWrites of(Path journal) throws IOException {
    Map<Long, Long> syncedUpTo = new HashMap<>();
    read(
        journal,
        (position, header, overwritten) -> {
          if (header[0] == SYNC) {
            syncedUpTo.merge(header[1], header[2], Math::max);
          }
        });
    UnsyncedWrites unsynced =
        new UnsyncedWrites(new UnsyncedEntries(Path.of(journal + ".deleted"), syncedUpTo));
    read(
        journal,
        (position, header, overwritten) -> {
          boolean truncation = header[0] == TRUNCATE;
          if (header[0] != WRITE && !truncation) {
            unsynced.entries.add(position, header, overwritten);
          } else if (position >= syncedUpTo.getOrDefault(header[1], 0L)) {
            unsynced.add(header[1], new Write(header[2], header[4], overwritten, truncation));
          }
        });
    return unsynced;
  }

  private void add(long inode, Write write) {
    Deque<Write> all = writes.computeIfAbsent(inode, i -> new ArrayDeque<>());
    if (write.size() == 0) {
      all.clear(); // The file is empty, so older writes may be of a deleted file with this inode.
    }
    all.addFirst(write);
  }

  /** Receives the records of a journal. */
  private interface RecordVisitor {
    void visit(long position, long[] header, byte[] overwritten);
  }

  private static void read(Path journal, RecordVisitor visitor) throws IOException {
    try (InputStream in = new BufferedInputStream(Files.newInputStream(journal), 1 << 16)) {
      long position = 0;
      while (true) {
        ByteBuffer headerBytes = ByteBuffer.wrap(readFully(in, HEADER_WORDS * Long.BYTES));
        headerBytes.order(ByteOrder.nativeOrder());
        long[] header = new long[HEADER_WORDS];
        headerBytes.asLongBuffer().get(header);
        byte[] overwritten = readFully(in, Math.toIntExact(header[HEADER_WORDS - 1]));
        visitor.visit(position, header, overwritten);
        position += HEADER_WORDS * Long.BYTES + overwritten.length;
      }
    } catch (EOFException end) {
      // End of the journal. Ignore an incomplete last record: its operation was never executed.
    }
  }

  private static byte[] readFully(InputStream in, int length) throws IOException {
    byte[] bytes = in.readNBytes(length);
    if (bytes.length < length) {
      throw new EOFException();
    }
    return bytes;
  }

  /**
   * Rolls back a random subset of the unsynced directory entries and truncations, and the unsynced
   * writes in all files under a directory. Because a disk persists sectors in any order, the open
   * Raft log segment keeps a random half of its unsynced sectors (a torn write).
   */
  Loss discard(Path directory, Random random) throws IOException {
    List<String> lostEntries = entries.discard(directory, random);
    long bytes = 0;
    long logBytes = 0;
    Set<String> files = new TreeSet<>();
    Set<Long> visitedInodes = new TreeSet<>();
    for (Path file : files(directory)) {
      long inode = ((Number) Files.getAttribute(file, "unix:ino")).longValue();
      Deque<Write> all = writes.get(inode);
      // Skip files without unsynced writes, and additional hard links to a visited file.
      if (all == null || !visitedInodes.add(inode)) {
        continue;
      }
      long lost = undo(file, all, random);
      if (lost > 0) {
        String name = file.getFileName().toString();
        files.add(name);
        bytes += lost;
        logBytes += name.startsWith("log_") ? lost : 0;
      }
    }
    return new Loss(bytes, files, logBytes, lostEntries);
  }

  private static List<Path> files(Path directory) {
    if (Files.notExists(directory)) {
      return List.of();
    }
    try (Stream<Path> all = Files.walk(directory)) {
      return all.filter(Files::isRegularFile).sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static long undo(Path file, Deque<Write> newestFirst, Random random) throws IOException {
    byte[] before = Files.readAllBytes(file);
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      for (Write write : newestFirst) {
        if (write.truncation()) {
          boolean persisted = random.nextBoolean();
          if (!persisted) {
            channel.write(ByteBuffer.wrap(write.overwritten()), write.offset());
          }
          continue;
        }
        if (channel.size() > write.size()) {
          channel.truncate(write.size());
        }
        long length = Math.min(write.overwritten().length, channel.size() - write.offset());
        if (length > 0) {
          channel.write(ByteBuffer.wrap(write.overwritten(), 0, (int) length), write.offset());
        }
      }
    }
    byte[] after = Files.readAllBytes(file);
    if (file.getFileName().toString().startsWith("log_inprogress_")) {
      keepSomeSectors(before, after, random);
      Files.write(file, after);
    }
    long lost = Math.abs(before.length - after.length);
    for (int i = 0; i < Math.min(before.length, after.length); i++) {
      lost += before[i] == after[i] ? 0 : 1;
    }
    return lost;
  }

  private static void keepSomeSectors(byte[] written, byte[] synced, Random random) {
    List<Integer> unsynced = new ArrayList<>();
    int length = Math.min(written.length, synced.length);
    for (int position = 0; position < length; position += SECTOR_BYTES) {
      int end = Math.min(position + SECTOR_BYTES, length);
      if (!Arrays.equals(written, position, end, synced, position, end)) {
        unsynced.add(position);
      }
    }
    Collections.shuffle(unsynced, random);
    for (int position : unsynced.subList(0, unsynced.size() / 2)) {
      System.arraycopy(
          written, position, synced, position, Math.min(SECTOR_BYTES, length - position));
    }
  }
}
