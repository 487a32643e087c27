package io.tidemark.statemachine.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.statemachine.cluster.MemberChange;
import java.nio.ByteBuffer;

/** Encodes and decodes the membership commands for {@link CommandCodec}. */
final class MemberCommandCodec implements MemberChange.Visitor<ByteString> {
  private static final int ID_BYTES = 1 + Long.BYTES;
  private static final int ADD_HEADER_BYTES = 1 + Integer.BYTES;

  static MemberChange decode(CommandKind kind, ByteString message)
      throws InvalidProtocolBufferException {
    return switch (kind) {
      case MEMBER_ADD -> add(message);
      case READ_REPLICA_ADD -> MemberChange.Add.ofReadReplica(Member.parseFrom(message));
      case MEMBER_REMOVE ->
          new MemberChange.Remove(requireIdMessage(message).getLong(1), decodeStrict(message));
      case MEMBER_PROMOTE ->
          new MemberChange.Promote(requireIdMessage(message).getLong(1), decodeStrict(message));
      case MEMBER_UPDATE -> {
        Member member = Member.parseFrom(message);
        yield new MemberChange.Update(member.getID(), member.getPeerURLsList());
      }
      default -> throw new EntryFormatException("unknown membership command kind " + kind.code());
    };
  }

  private static MemberChange add(ByteString message) throws InvalidProtocolBufferException {
    if (message.size() < ADD_HEADER_BYTES) {
      throw new EntryFormatException(
          "member add command is truncated: only " + message.size() + " bytes");
    }
    return new MemberChange.Add(
        Member.parseFrom(message.substring(ADD_HEADER_BYTES)),
        decodeStrict(message),
        message.asReadOnlyByteBuffer().slice().getInt(1));
  }

  private static ByteBuffer requireIdMessage(ByteString message) {
    if (message.size() != ID_BYTES) {
      throw new EntryFormatException(
          "member command has an invalid length of " + message.size() + " bytes");
    }
    return message.asReadOnlyByteBuffer().slice();
  }

  private static boolean decodeStrict(ByteString message) {
    return switch (message.byteAt(0)) {
      case 0 -> false;
      case 1 -> true;
      default ->
          throw new EntryFormatException(
              "invalid strict flag in member command: " + message.byteAt(0));
    };
  }

  /**
   * Encodes the strict flag (1 byte), the learner limit (4) and the serialized member. A read
   * replica needs only the member.
   */
  @Override
  public ByteString add(MemberChange.Add add) {
    if (add.readReplica()) {
      return CommandCodec.encode(CommandKind.READ_REPLICA_ADD, add.member());
    }
    byte[] header =
        ByteBuffer.allocate(ADD_HEADER_BYTES)
            .put(encodeFlag(add.strict()))
            .putInt(add.maxLearners())
            .array();
    return CommandCodec.encode(
        CommandKind.MEMBER_ADD,
        UnsafeByteOperations.unsafeWrap(header).concat(add.member().toByteString()));
  }

  /** Encodes the strict flag (1 byte) and the member ID (8). */
  @Override
  public ByteString remove(MemberChange.Remove remove) {
    return CommandCodec.encode(CommandKind.MEMBER_REMOVE, encodeId(remove.strict(), remove.id()));
  }

  /** Encodes a {@link Member} with only its ID and peer URLs set. */
  @Override
  public ByteString update(MemberChange.Update update) {
    return CommandCodec.encode(
        CommandKind.MEMBER_UPDATE,
        Member.newBuilder().setID(update.id()).addAllPeerURLs(update.peerUrls()).build());
  }

  /** Encodes the strict flag (1 byte) and the member ID (8). */
  @Override
  public ByteString promote(MemberChange.Promote promote) {
    return CommandCodec.encode(
        CommandKind.MEMBER_PROMOTE, encodeId(promote.strict(), promote.id()));
  }

  private static ByteString encodeId(boolean strict, long id) {
    return UnsafeByteOperations.unsafeWrap(
        ByteBuffer.allocate(ID_BYTES).put(encodeFlag(strict)).putLong(id).array());
  }

  private static byte encodeFlag(boolean value) {
    return (byte) (value ? 1 : 0);
  }
}
