package io.tidemark.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Reads the write-ahead log of an etcd member, as far as is needed to tell whether its database has
 * all of its writes. The format is that of etcd's packages {@code wal}, {@code walpb} and {@code
 * raftpb}. Not thread-safe; blocks on disk I/O.
 */
final class EtcdWal implements Closeable {
  /** A file's name is its sequence number and the index of its first entry. */
  private static final String FILE_NAME = "\\p{XDigit}{16}-\\p{XDigit}{16}\\.wal";

  private static final long METADATA_RECORD = 1;
  private static final long ENTRY_RECORD = 2;
  private static final long SNAPSHOT_RECORD = 5;
  private static final long NORMAL_ENTRY = 0;
  private static final int REQUEST_HEADER = 100;

  /**
   * The fields of an {@code InternalRaftRequest} that change nothing that is imported: its ID and
   * header, reads, logins, alarms, lease checkpoints, and the attributes of the cluster. Before
   * 3.5, etcd did not record that it had applied them.
   */
  private static final Set<Integer> NOT_WRITES =
      Set.of(1, REQUEST_HEADER, 3, 10, 11, 1012, 1013, 1102, 1106, 1107, 1202, 1300, 1301, 1302);

  private static final long NONE = Long.MAX_VALUE;

  private final List<Path> files;
  private final FileChannel last;
  private long highestIndex;
  private long memberId;

  private EtcdWal(List<Path> files) throws IOException {
    this.files = files;
    this.last = FileChannel.open(files.get(files.size() - 1));
  }

  /** Returns whether a directory has a log. */
  static boolean exists(Path directory) throws IOException {
    return Files.isDirectory(directory) && !list(directory).isEmpty();
  }

  /** Opens the log in a directory for which {@link #exists} holds. */
  static EtcdWal open(Path directory) throws IOException {
    return new EtcdWal(list(directory));
  }

  private static List<Path> list(Path directory) throws IOException {
    try (Stream<Path> all = Files.list(directory)) {
      return all.filter(file -> name(file).matches(FILE_NAME)).sorted().toList();
    }
  }

  private static String name(Path file) {
    return String.valueOf(file.getFileName());
  }

  /** Keeps etcd from starting until this log is closed. Returns false if it is running. */
  boolean tryLock() throws IOException {
    return last.tryLock(0, Long.MAX_VALUE, true) != null;
  }

  /**
   * Returns whether the log has a write or a snapshot after an index. An entry counts even if the
   * member has not seen it committed, because another member may have acknowledged it.
   *
   * @throws IOException if a record is incomplete or damaged
   */
  boolean hasWritesAfter(long index) throws IOException {
    int first = files.size() - 1;
    while (first > 0 && Long.parseUnsignedLong(name(files.get(first)), 17, 33, 16) > index) {
      first--;
    }
    highestIndex = Long.parseUnsignedLong(name(files.get(first)), 17, 33, 16) - 1;
    long firstWrite = NONE;
    for (Path file : files.subList(first, files.size() - 1)) {
      try (InputStream in = Files.newInputStream(file)) {
        firstWrite = scan(in, index, firstWrite);
      }
    }
    // Closing any other descriptor of the last file would release the lock.
    return scan(Channels.newInputStream(last.position(0)), index, firstWrite) != NONE;
  }

  /** Returns the highest index that {@link #hasWritesAfter} has read. */
  long highestIndex() {
    return highestIndex;
  }

  /** Returns the ID of the member that wrote the log, once {@link #hasWritesAfter} has read it. */
  long memberId() {
    return memberId;
  }

  /**
   * Returns the index of the first write after {@code applied}, given that of the earlier files.
   */
  private long scan(InputStream file, long applied, long earlier) throws IOException {
    InputStream in = new BufferedInputStream(file);
    long firstWrite = earlier;
    for (byte[] frame = readFrame(in); frame.length > 0; frame = readFrame(in)) {
      UnknownFieldSet record = UnknownFieldSet.parseFrom(frame);
      if (number(record, 1) == ENTRY_RECORD) {
        UnknownFieldSet entry = UnknownFieldSet.parseFrom(bytes(record, 3));
        long index = number(entry, 3);
        highestIndex = Math.max(highestIndex, index);
        // An entry replaces those of earlier terms from its index on.
        if (index <= firstWrite) {
          firstWrite = index > applied && isWrite(entry) ? index : NONE;
        }
      } else if (number(record, 1) == SNAPSHOT_RECORD) {
        long index = number(UnknownFieldSet.parseFrom(bytes(record, 3)), 1);
        highestIndex = Math.max(highestIndex, index);
        firstWrite = index > applied ? 0 : firstWrite; // no entry replaces a snapshot
      } else if (number(record, 1) == METADATA_RECORD) {
        memberId = number(UnknownFieldSet.parseFrom(bytes(record, 3)), 1);
      }
    }
    return firstWrite;
  }

  /** Returns the next record, which is empty at the end of the file or of its used part. */
  private static byte[] readFrame(InputStream in) throws IOException {
    byte[] header = in.readNBytes(Long.BYTES);
    if (header.length < Long.BYTES) {
      return new byte[0];
    }
    long word = ByteBuffer.wrap(header).order(ByteOrder.LITTLE_ENDIAN).getLong();
    long length = word & (1L << 56) - 1;
    byte[] frame = in.readNBytes((int) Math.min(length, Integer.MAX_VALUE));
    if (frame.length < length) {
      throw new EOFException("a record is incomplete");
    }
    in.skipNBytes(word < 0 ? word >>> 56 & 7 : 0); // padding
    return frame;
  }

  /** Only the requests of the v3 API have a header. */
  private static boolean isWrite(UnknownFieldSet entry) throws IOException {
    if (number(entry, 1) != NORMAL_ENTRY) {
      return false;
    }
    Set<Integer> fields = UnknownFieldSet.parseFrom(bytes(entry, 4)).asMap().keySet();
    return fields.contains(REQUEST_HEADER) && !NOT_WRITES.containsAll(fields);
  }

  private static long number(UnknownFieldSet message, int field) {
    return message.getField(field).getVarintList().stream().findFirst().orElse(0L);
  }

  private static ByteString bytes(UnknownFieldSet message, int field) {
    return ByteString.copyFrom(message.getField(field).getLengthDelimitedList());
  }

  @Override
  public void close() throws IOException {
    last.close();
  }
}
