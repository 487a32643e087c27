package io.tidemark.statemachine;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.statemachine.command.CommandResult;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Serializes the results of one batch for deduplication. The format is big-endian: a 4-byte count,
 * then for each result either {@code 0x01}, revision (8 bytes), length (4) and response, or {@code
 * 0x02} and the error ID (1). An incomplete response has {@code 0x03} in place of {@code 0x01}.
 */
final class CommandResultCodec {
  private static final byte SUCCESS = 1;
  private static final byte REJECTED = 2;
  private static final byte INCOMPLETE = 3;

  private CommandResultCodec() {}

  /** Returns the number of bytes that {@link #write} produces. */
  static int size(List<CommandResult> results) {
    long size = Integer.BYTES;
    for (CommandResult result : results) {
      size +=
          switch (result) {
            case CommandResult.Success success ->
                1 + Long.BYTES + Integer.BYTES + success.response().size();
            case CommandResult.Rejected _ -> 2;
          };
    }
    return (int) Math.min(Integer.MAX_VALUE, size);
  }

  static void write(List<CommandResult> results, ByteBuffer out) {
    out.putInt(results.size());
    for (CommandResult result : results) {
      switch (result) {
        case CommandResult.Success(ByteString response, long revision, boolean complete) ->
            out.put(complete ? SUCCESS : INCOMPLETE)
                .putLong(revision)
                .putInt(response.size())
                .put(response.asReadOnlyByteBuffer());
        case CommandResult.Rejected(EtcdError error) -> out.put(REJECTED).put((byte) error.id());
      }
    }
  }

  /**
   * Decodes the output of {@link #write}.
   *
   * @throws IllegalStateException if the stored data is corrupt
   */
  static List<CommandResult> read(ByteBuffer in) {
    int count = in.getInt();
    List<CommandResult> results = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      byte kind = in.get();
      switch (kind) {
        case SUCCESS, INCOMPLETE -> results.add(readSuccess(in, kind == SUCCESS));
        case REJECTED -> results.add(new CommandResult.Rejected(EtcdError.byId(in.get())));
        default -> throw new IllegalStateException("unknown command result type: " + kind);
      }
    }
    return results;
  }

  private static CommandResult readSuccess(ByteBuffer in, boolean complete) {
    long revision = in.getLong();
    int length = in.getInt();
    ByteBuffer response = in.slice(in.position(), length);
    in.position(in.position() + length);
    return new CommandResult.Success(ByteString.copyFrom(response), revision, complete);
  }
}
