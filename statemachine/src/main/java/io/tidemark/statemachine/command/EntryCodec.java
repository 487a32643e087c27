package io.tidemark.statemachine.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.logpb.EntryHeader;
import io.tidemark.api.logpb.InternalRaftRequest;
import io.tidemark.api.logpb.LogEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes and decodes the {@link LogEntry} messages of {@code log.proto}.
 *
 * <p>A protobuf message is the concatenation of its fields. Each command is therefore encoded on
 * its own, by the thread that proposes it, and the header can be read without the commands.
 */
public final class EntryCodec {
  private static final int HEADER_BYTES = header(new BatchId(0, 0, 0), 0).size();
  private static final int COMMAND_TAG = tagOf(LogEntry.COMMANDS_FIELD_NUMBER);
  private static final int PUT_TAG = tagOf(InternalRaftRequest.PUT_FIELD_NUMBER);

  /**
   * For the messages within a command, at least the nesting depth that the API layer accepts. An
   * accepted request that could not be decoded from the log would stop every member.
   */
  private static final int MAX_MESSAGE_DEPTH = 201;

  /**
   * A put's value of this size shares the entry's array, and keeps all of it on the heap. An entry
   * with several commands is at most twice as large.
   */
  private static final int MIN_SHARED_VALUE_BYTES = 512 * 1024;

  private EntryCodec() {}

  private static int tagOf(int field) {
    return field << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
  }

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
    ByteBuffer out = ByteBuffer.allocate(size);
    header(id, Math.max(0, timeMillis)).copyTo(out);
    encodedCommands.forEach(command -> command.copyTo(out));
    return UnsafeByteOperations.unsafeWrap(out.array());
  }

  private static ByteString header(BatchId id, long timeMillis) {
    EntryHeader.Builder header =
        EntryHeader.newBuilder()
            .setMemberId(id.memberId())
            .setIncarnation(id.incarnation())
            .setSequence(id.sequence())
            .setTimeMillis(timeMillis);
    return LogEntry.newBuilder().setHeader(header).build().toByteString();
  }

  /**
   * Decodes an entry.
   *
   * @throws EntryFormatException if it is malformed, or has a field that this build does not know
   */
  public static CommandBatch decode(ByteString entry) {
    BatchId id = peekId(entry);
    List<Command> commands = new ArrayList<>();
    ByteString fields = entry.substring(HEADER_BYTES);
    CodedInputStream in = fields.newCodedInput();
    try {
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        if (tag != COMMAND_TAG) {
          throw new EntryFormatException(
              "LogEntry has the field "
                  + WireFormat.getTagFieldNumber(tag)
                  + " among its commands");
        }
        int length = in.readRawVarint32();
        int start = in.getTotalBytesRead();
        in.skipRawBytes(length);
        InternalRaftRequest message = parse(fields.substring(start, start + length));
        CommandFormat.check(message);
        commands.add(new Command(message));
      }
    } catch (IOException | IllegalArgumentException e) {
      throw new EntryFormatException(
          "unreadable command " + commands.size() + ": " + e.getMessage(), e);
    }
    return new CommandBatch(id, commands);
  }

  private static InternalRaftRequest parse(ByteString command) throws IOException {
    if (command.size() >= MIN_SHARED_VALUE_BYTES && command.byteAt(0) == PUT_TAG) {
      InternalRaftRequest shared = parse(command, true);
      PutRequest put = shared.getPut();
      if (put.getValue().size() >= MIN_SHARED_VALUE_BYTES) {
        // Copy the key, which caches keep for longer than the value.
        ByteString key = UnsafeByteOperations.unsafeWrap(put.getKey().toByteArray());
        return shared.toBuilder().setPut(put.toBuilder().setKey(key)).build();
      }
    }
    return parse(command, false);
  }

  private static InternalRaftRequest parse(ByteString command, boolean sharesBytes)
      throws IOException {
    CodedInputStream in = command.newCodedInput();
    in.setRecursionLimit(MAX_MESSAGE_DEPTH);
    in.enableAliasing(sharesBytes);
    return InternalRaftRequest.parser().parseFrom(in);
  }

  /**
   * Decodes only the batch ID.
   *
   * @throws EntryFormatException if the header is malformed
   */
  public static BatchId peekId(ByteString entry) {
    EntryHeader header = readHeader(entry);
    return new BatchId(header.getMemberId(), header.getIncarnation(), header.getSequence());
  }

  /** Returns an entry with another time, in milliseconds since the epoch. Copies no commands. */
  public static ByteString withTime(ByteString entry, long timeMillis) {
    return header(peekId(entry), timeMillis).concat(entry.substring(HEADER_BYTES));
  }

  /**
   * Returns the time at which the entry was proposed, in milliseconds since the epoch on the
   * proposing member's clock, or 0 if the entry has none.
   *
   * @throws EntryFormatException if the header is malformed
   */
  public static long peekTimeMillis(ByteString entry) {
    return readHeader(entry).getTimeMillis();
  }

  private static EntryHeader readHeader(ByteString entry) {
    EntryHeader header;
    try {
      header =
          LogEntry.parseFrom(entry.substring(0, Math.min(entry.size(), HEADER_BYTES))).getHeader();
    } catch (IOException e) {
      throw new EntryFormatException("unreadable entry header: " + e.getMessage(), e);
    }
    // Only if all four fields are set does the header take exactly these bytes.
    if (!(header.hasMemberId()
            && header.hasIncarnation()
            && header.hasSequence()
            && header.hasTimeMillis())
        || header.getTimeMillis() < 0) {
      throw new EntryFormatException("the entry header is incomplete, or its time is negative");
    }
    return header;
  }
}
