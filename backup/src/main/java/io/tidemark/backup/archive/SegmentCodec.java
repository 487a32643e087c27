package io.tidemark.backup.archive;

import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.backup.bbolt.CorruptFileException;
import io.tidemark.raftcore.LogReader;
import io.tidemark.raftcore.config.RaftLimits;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UTFDataFormatException;

/**
 * Encodes a log segment: version (1 byte), length (2) and name of the object, then term (8), length
 * (4) and bytes of each entry. Integers are big-endian.
 */
final class SegmentCodec {
  private static final int VERSION = 1;

  private SegmentCodec() {}

  /** Supplies the entries of a segment. */
  interface Source {
    LogReader.Entry get(long index) throws IOException;
  }

  /** Receives the entries of a segment in order. */
  interface Visitor {
    /** Returns whether to continue. */
    boolean visit(long index, LogReader.Entry entry);
  }

  static void write(ArchiveObject segment, Source source, OutputStream target) throws IOException {
    DataOutputStream out = new DataOutputStream(target);
    out.writeByte(VERSION);
    out.writeUTF(segment.name());
    for (long index = segment.firstIndex(); index <= segment.lastIndex(); index++) {
      LogReader.Entry entry = source.get(index);
      out.writeLong(entry.term());
      out.writeInt(entry.commands().size());
      entry.commands().writeTo(out);
    }
  }

  /**
   * Reads a segment.
   *
   * @return false if the visitor stopped
   * @throws CorruptFileException if the stream is not this segment
   */
  static boolean read(ArchiveObject segment, InputStream source, Visitor visitor)
      throws IOException {
    DataInputStream in = new DataInputStream(source);
    try {
      int version = in.readUnsignedByte();
      if (version != VERSION) {
        throw new CorruptFileException(
            "it has format version " + version + ", and this release reads " + VERSION);
      }
      String name = in.readUTF();
      if (!name.equals(segment.name())) {
        throw new CorruptFileException("it is a copy of " + name);
      }
      for (long index = segment.firstIndex(); index <= segment.lastIndex(); index++) {
        long term = in.readLong();
        int length = in.readInt();
        if (length < 0 || length > RaftLimits.MAX_ENTRY_BYTES) {
          throw new CorruptFileException("entry " + index + " has an invalid length");
        }
        byte[] commands = new byte[length];
        in.readFully(commands);
        if (!visitor.visit(
            index, new LogReader.Entry(term, UnsafeByteOperations.unsafeWrap(commands)))) {
          return false;
        }
      }
      return true;
    } catch (EOFException | UTFDataFormatException e) {
      throw new CorruptFileException("it lacks entries");
    }
  }
}
