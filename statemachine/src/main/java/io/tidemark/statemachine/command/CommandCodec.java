package io.tidemark.statemachine.command;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.tidemark.api.etcdserverpb.AlarmMember;
import io.tidemark.api.etcdserverpb.AlarmRequest;
import io.tidemark.api.etcdserverpb.CompactionRequest;
import io.tidemark.api.etcdserverpb.DeleteRangeRequest;
import io.tidemark.api.etcdserverpb.DowngradeInfo;
import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.api.etcdserverpb.LeaseRevokeRequest;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.common.memory.MessageEncoder;
import io.tidemark.statemachine.lease.LeaseCheckpoints;
import io.tidemark.statemachine.lease.LeaseExpiry;
import java.nio.ByteBuffer;

/**
 * Encodes one command within a log entry: {@link CommandKind} (1 byte), length (4 bytes,
 * big-endian) and the serialized message.
 */
final class CommandCodec {

  /** The size of the kind and length fields. */
  static final int HEADER_BYTES = 5;

  /**
   * At least the nesting depth that the API layer accepts. An accepted request that could not be
   * decoded from the log would stop every member.
   */
  private static final int MAX_MESSAGE_DEPTH = 200;

  /**
   * A put's value of this size shares the entry's array, and keeps all of it on the heap. An entry
   * with several commands is at most twice as large.
   */
  private static final int MIN_SHARED_VALUE_BYTES = 512 * 1024;

  private CommandCodec() {}

  static ByteString encode(CommandKind kind, Message message) {
    return encode(kind, MessageEncoder.encode(message));
  }

  static ByteString encode(CommandKind kind, ByteString message) {
    byte[] header =
        ByteBuffer.allocate(HEADER_BYTES).put(kind.code()).putInt(message.size()).array();
    return UnsafeByteOperations.unsafeWrap(header).concat(message);
  }

  static Command decode(CommandKind kind, ByteString message) {
    try {
      return switch (kind) {
        case PUT -> new Command.Put(parsePut(message));
        case DELETE_RANGE -> new Command.DeleteRange(parse(DeleteRangeRequest.parser(), message));
        case TXN -> new Command.Txn(parse(TxnRequest.parser(), message));
        case COMPACT -> new Command.Compact(parse(CompactionRequest.parser(), message));
        case AUTO_COMPACT -> new Command.AutoCompact(parse(CompactionRequest.parser(), message));
        case PUBLISH_MEMBER -> new Command.PublishMember(parse(Member.parser(), message));
        case ALARM -> new Command.Alarm(parse(AlarmRequest.parser(), message));
        case RAISE_ALARM -> new Command.RaiseAlarm(parse(AlarmMember.parser(), message));
        case DOWNGRADE ->
            new Command.Downgrade(
                level(message), parse(DowngradeInfo.parser(), message.substring(Integer.BYTES)));
        case RAISE_FEATURE_LEVEL -> Command.RaiseFeatureLevel.decode(message);
        case MEMBER_ADD, MEMBER_REMOVE, MEMBER_UPDATE, MEMBER_PROMOTE, READ_REPLICA_ADD ->
            new Command.ChangeMembers(MemberCommandCodec.decode(kind, message));
        case LEASE_GRANT -> new Command.LeaseGrant(parse(LeaseGrantRequest.parser(), message));
        case LEASE_REVOKE -> new Command.LeaseRevoke(parse(LeaseRevokeRequest.parser(), message));
        case CHECKPOINT_LEASES -> new Command.CheckpointLeases(LeaseCheckpoints.decode(message));
        case EXPIRE_LEASE -> new Command.ExpireLease(LeaseExpiry.decode(message));
        case AUTHENTICATED -> AuthCommandCodec.decodeAuthenticated(message);
        default -> new Command.Auth(AuthCommandCodec.decodeChange(kind, message));
      };
    } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
      throw new EntryFormatException(
          "unreadable command of kind " + kind.code() + ": " + e.getMessage(), e);
    }
  }

  /** Prefixes a message with a feature level (4 bytes, big-endian). */
  static ByteString withLevel(int level, ByteString message) {
    return ByteString.copyFrom(ByteBuffer.allocate(Integer.BYTES).putInt(level).array())
        .concat(message);
  }

  /** Reads the prefix that {@link #withLevel} wrote. */
  static int level(ByteString message) {
    if (message.size() < Integer.BYTES) {
      throw new IllegalArgumentException("the feature level is truncated");
    }
    return message.asReadOnlyByteBuffer().getInt();
  }

  private static PutRequest parsePut(ByteString message) throws InvalidProtocolBufferException {
    if (message.size() >= MIN_SHARED_VALUE_BYTES) {
      CodedInputStream in = message.newCodedInput();
      in.setRecursionLimit(MAX_MESSAGE_DEPTH);
      in.enableAliasing(true);
      PutRequest put = PutRequest.parser().parseFrom(in);
      if (put.getValue().size() >= MIN_SHARED_VALUE_BYTES) {
        // Copy the key, which caches keep for longer than the value.
        return put.toBuilder()
            .setKey(UnsafeByteOperations.unsafeWrap(put.getKey().toByteArray()))
            .build();
      }
    }
    return parse(PutRequest.parser(), message);
  }

  static <T> T parse(Parser<T> parser, ByteString message) throws InvalidProtocolBufferException {
    CodedInputStream in = message.newCodedInput();
    in.setRecursionLimit(MAX_MESSAGE_DEPTH);
    return parser.parseFrom(in);
  }
}
