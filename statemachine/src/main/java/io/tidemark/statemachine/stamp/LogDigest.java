package io.tidemark.statemachine.stamp;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.WriteTxn;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.command.EntryCodec;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/**
 * Summarizes the entries that a store has applied: a row of the META table. A term and an index do
 * not identify a history, because a cluster whose volumes are rolled back uses both again.
 *
 * @param checksum the sum of {@link #checksumOf} for all entries with commands. The checksum at an
 *     earlier index follows by subtraction (Bellare and Micciancio, "A New Paradigm for
 *     Collision-free Hashing").
 * @param timeMillis the {@linkplain #timeAfter time} of the last entry that has one, or 0
 * @param orderedIndex the entry from which on the times do not decrease
 * @param orderedRevision the first revision that this entry or a later one created, or a later one
 *     if a standby has copied the times of its source
 */
public record LogDigest(long checksum, long timeMillis, long orderedIndex, long orderedRevision) {
  /**
   * The largest difference between the members' clocks that has no effect on the order of times.
   */
  static final long CLOCK_TOLERANCE_MILLIS = 2000;

  private static final LogDigest EMPTY = new LogDigest(0, 0, 0, Long.MAX_VALUE);
  private static final ByteString KEY = ByteString.copyFromUtf8("log_digest");
  private static final int BYTES = 4 * Long.BYTES;

  /** Reads the digest of a view. Blocks on disk I/O. */
  public static LogDigest load(ReadView view) {
    ByteString row = view.tableGet(SystemTable.META, KEY);
    if (row == null) {
      return EMPTY;
    }
    ByteBuffer in = row.asReadOnlyByteBuffer();
    return new LogDigest(in.getLong(), in.getLong(), in.getLong(), in.getLong());
  }

  /** Writes this digest as part of an entry's transaction. */
  public void store(WriteTxn txn) {
    ByteBuffer row = ByteBuffer.allocate(BYTES);
    row.putLong(checksum).putLong(timeMillis).putLong(orderedIndex).putLong(orderedRevision);
    txn.tablePut(SystemTable.META, KEY, UnsafeByteOperations.unsafeWrap(row.array()));
  }

  /**
   * Returns the digest after an entry with commands.
   *
   * @param revision the revision before the entry
   */
  public LogDigest next(long index, ByteString entry, long revision) {
    long time = timeAfter(timeMillis, entry);
    boolean isOrdered = timeMillis != 0 && time >= timeMillis;
    return new LogDigest(
        checksum + checksumOf(index, entry),
        time,
        isOrdered ? orderedIndex : index,
        isOrdered ? orderedRevision : revision + 1);
  }

  /** Returns the digest of a store whose revisions so far may have times in any order. */
  public LogDigest orderedAfter(long revision) {
    return new LogDigest(checksum, timeMillis, orderedIndex, revision + 1);
  }

  /**
   * Returns the time of an entry with commands, given that of the one before. A time that is
   * slightly earlier than the previous one is raised to it. One that is much earlier stays, because
   * the previous clock may have been the wrong one.
   */
  public static long timeAfter(long previousMillis, ByteString entry) {
    return timeAfter(previousMillis, EntryCodec.peekTimeMillis(entry));
  }

  static long timeAfter(long previousMillis, long proposed) {
    return proposed != 0 && proposed < previousMillis - CLOCK_TOLERANCE_MILLIS
        ? proposed
        : Math.max(proposed, previousMillis);
  }

  /** Returns what an entry adds to the checksum, which is 0 if it has no commands. */
  public static long checksumOf(long index, ByteString entry) {
    if (entry.isEmpty()) {
      return 0;
    }
    CRC32C crc = new CRC32C();
    // Unlike ByteString.writeTo and a read-only buffer, this passes on the entry's own array.
    CodedOutputStream out =
        CodedOutputStream.newInstance(
            new CheckedOutputStream(OutputStream.nullOutputStream(), crc), 64);
    try {
      out.writeRawBytes(entry);
      out.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    // The finalizer of SplitMix64, so that the differences of two entries do not cancel out.
    long mixed = (index << Integer.SIZE) + crc.getValue();
    mixed = (mixed ^ (mixed >>> 30)) * 0xbf58476d1ce4e5b9L;
    mixed = (mixed ^ (mixed >>> 27)) * 0x94d049bb133111ebL;
    return mixed ^ (mixed >>> 31);
  }
}
