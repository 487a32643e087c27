package io.tidemark.statemachine;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.statemachine.command.CommandResult;
import io.tidemark.statemachine.quota.PrefixQuota;
import io.tidemark.statemachine.quota.QuotaRejection;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Serializes the results of one batch for deduplication. The format is big-endian: a 4-byte count,
 * then for each result either {@code 0x01}, revision (8 bytes), length (4) and response, or {@code
 * 0x02} and the error ID (1). An incomplete response has {@code 0x03} in place of {@code 0x01}. A
 * rejection by a quota is {@code 0x04}, the error ID (1), and the key and the value of the quota's
 * row, each after its length (4).
 */
final class CommandResultCodec {
  private static final byte SUCCESS = 1;
  private static final byte REJECTED = 2;
  private static final byte INCOMPLETE = 3;
  private static final byte REJECTED_BY_QUOTA = 4;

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
            case CommandResult.RejectedByQuota(QuotaRejection(_, PrefixQuota quota)) ->
                2 + 2 * Integer.BYTES + quota.prefix().size() + quota.encode().size();
          };
    }
    return (int) Math.min(Integer.MAX_VALUE, size);
  }

  static void write(List<CommandResult> results, ByteBuffer out) {
    out.putInt(results.size());
    for (CommandResult result : results) {
      switch (result) {
        case CommandResult.Success(ByteString response, long revision, boolean complete) ->
            writeBytes(response, out.put(complete ? SUCCESS : INCOMPLETE).putLong(revision));
        case CommandResult.Rejected(EtcdError error) -> out.put(REJECTED).put((byte) error.id());
        case CommandResult.RejectedByQuota(QuotaRejection(EtcdError error, PrefixQuota quota)) -> {
          out.put(REJECTED_BY_QUOTA).put((byte) error.id());
          writeBytes(quota.prefix(), out);
          writeBytes(quota.encode(), out);
        }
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
        case REJECTED_BY_QUOTA ->
            results.add(
                new CommandResult.RejectedByQuota(
                    new QuotaRejection(
                        EtcdError.byId(in.get()),
                        PrefixQuota.decode(readBytes(in), readBytes(in)))));
        default -> throw new IllegalStateException("unknown command result type: " + kind);
      }
    }
    return results;
  }

  private static CommandResult readSuccess(ByteBuffer in, boolean complete) {
    long revision = in.getLong();
    return new CommandResult.Success(readBytes(in), revision, complete);
  }

  private static void writeBytes(ByteString bytes, ByteBuffer out) {
    out.putInt(bytes.size()).put(bytes.asReadOnlyByteBuffer());
  }

  private static ByteString readBytes(ByteBuffer in) {
    return ByteString.copyFrom(in, in.getInt());
  }
}
