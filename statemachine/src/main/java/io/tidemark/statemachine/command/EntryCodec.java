package io.tidemark.statemachine.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes and decodes Raft log entries, as specified in {@code docs/internals/format.md}.
 *
 * <p>An entry is version (1 byte), member ID (8), incarnation (8), sequence (8), time (8), and
 * command count (4), followed by the kind (1), length (4) and message of each command. Integers are
 * big-endian.
 *
 * <p>Decoding is strict: an unknown version or kind, an invalid length or a trailing byte throws
 * {@link EntryFormatException}, because lenient decoding could make members diverge.
 */
public final class EntryCodec {
  private static final byte VERSION = 2;

  private static final int TIME_OFFSET = 1 + 3 * Long.BYTES;
  private static final int HEADER_BYTES = TIME_OFFSET + Long.BYTES + Integer.BYTES;

  private EntryCodec() {}

  /** Returns the size of the header that precedes the encoded commands of an entry. */
  public static int overheadBytes() {
    return HEADER_BYTES;
  }

  /** Encodes a batch of commands as one entry without a time. */
  public static ByteString encode(BatchId id, List<ByteString> encodedCommands) {
    return encode(id, 0, encodedCommands);
  }

  /**
   * Encodes a batch of commands as one entry.
   *
   * @param timeMillis the proposing member's clock in milliseconds since the epoch, or 0 for none
   * @param encodedCommands results of {@link Command#encode()}, in apply order
   */
  public static ByteString encode(BatchId id, long timeMillis, List<ByteString> encodedCommands) {
    int size = HEADER_BYTES;
    for (ByteString command : encodedCommands) {
      size = Math.addExact(size, command.size());
    }
    byte[] bytes = new byte[size];
    ByteBuffer out = ByteBuffer.wrap(bytes);
    out.put(VERSION);
    out.putLong(id.memberId()).putLong(id.incarnation()).putLong(id.sequence());
    out.putLong(Math.max(0, timeMillis));
    out.putInt(encodedCommands.size());
    for (ByteString command : encodedCommands) {
      command.copyTo(out);
    }
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  /**
   * Decodes an entry.
   *
   * @throws EntryFormatException if the entry is malformed or has an unsupported version
   */
  public static CommandBatch decode(ByteString entry) {
    ByteBuffer in = header(entry);
    BatchId id = readId(in);
    int count = in.position(HEADER_BYTES - Integer.BYTES).getInt();
    // Validate the count before using it to size an allocation.
    if (count < 0 || count > in.remaining() / CommandCodec.HEADER_BYTES) {
      throw new EntryFormatException("invalid command count in entry: " + count + " commands");
    }
    List<Command> commands = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      if (in.remaining() < CommandCodec.HEADER_BYTES) {
        throw new EntryFormatException("entry is truncated before command " + i);
      }
      byte kind = in.get();
      int length = in.getInt();
      if (length < 0 || length > in.remaining()) {
        throw new EntryFormatException(
            "command " + i + " has an invalid length of " + length + " bytes");
      }
      int start = in.position();
      commands.add(
          CommandCodec.decode(CommandKind.of(kind), entry.substring(start, start + length)));
      in.position(start + length);
    }
    if (in.hasRemaining()) {
      throw new EntryFormatException(in.remaining() + " trailing bytes after the last command");
    }
    return new CommandBatch(id, commands);
  }

  /**
   * Decodes only the batch ID.
   *
   * @throws EntryFormatException if the header is truncated or has an unsupported version
   */
  public static BatchId peekId(ByteString entry) {
    return readId(header(entry));
  }

  /**
   * Returns the time at which the entry was proposed, in milliseconds since the epoch on the
   * proposing member's clock, or 0 if the entry has none.
   *
   * @throws EntryFormatException if the header is malformed or has an unsupported version
   */
  public static long peekTimeMillis(ByteString entry) {
    return header(entry).getLong(TIME_OFFSET);
  }

  /**
   * Returns the kind of a command or, for a {@link Command.Authenticated}, of the command in it.
   *
   * @param command the result of {@link Command#encode()}
   */
  public static CommandKind unwrappedKind(ByteString command) {
    CommandKind kind = CommandKind.of(command.byteAt(0));
    return kind == CommandKind.AUTHENTICATED ? AuthCommandCodec.innerKind(command) : kind;
  }

  /** Returns whether an encoded command is a put, a deletion or a transaction. */
  public static boolean isKvWrite(ByteString command) {
    CommandKind kind = unwrappedKind(command);
    return kind == CommandKind.PUT || kind == CommandKind.DELETE_RANGE || kind == CommandKind.TXN;
  }

  private static ByteBuffer header(ByteString entry) {
    // The buffer of a substring starts at its offset in the array; positions must start at 0.
    ByteBuffer in = entry.asReadOnlyByteBuffer().slice();
    if (in.remaining() < HEADER_BYTES) {
      throw new EntryFormatException(
          "entry header is truncated: only " + in.remaining() + " bytes");
    }
    byte version = in.get();
    if (version != VERSION) {
      throw new EntryFormatException(
          "entry format version " + Byte.toUnsignedInt(version) + ", this build reads " + VERSION);
    }
    if (in.getLong(TIME_OFFSET) < 0) {
      throw new EntryFormatException("invalid time in entry: " + in.getLong(TIME_OFFSET));
    }
    return in;
  }

  private static BatchId readId(ByteBuffer in) {
    return new BatchId(in.getLong(), in.getLong(), in.getLong());
  }
}
