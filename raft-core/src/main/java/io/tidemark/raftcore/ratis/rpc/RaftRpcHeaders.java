package io.tidemark.raftcore.ratis.rpc;

import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.jspecify.annotations.Nullable;

/**
 * Extracts the header and the sender from Ratis's server-to-server requests. All messages of a call
 * have the same sender.
 */
public final class RaftRpcHeaders {
  /**
   * The number of the additional header field with the sender's timeline; see {@code peer.proto}.
   */
  public static final int TIMELINE = 1000;

  /** The number of the additional header field with a leader's {@code LeaderHistory}. */
  public static final int LEADER_HISTORY = 1001;

  private RaftRpcHeaders() {}

  /** Returns an additional field of a header, or null if it is absent. */
  public static @Nullable ByteString extension(RaftRpcRequestProto header, int field) {
    List<ByteString> values = header.getUnknownFields().getField(field).getLengthDelimitedList();
    return values.isEmpty() ? null : values.get(0);
  }

  /** Returns a copy of a header with an additional field, which Ratis ignores. */
  public static RaftRpcRequestProto withExtension(
      RaftRpcRequestProto header, int field, ByteString value) {
    return header.toBuilder()
        .mergeUnknownFields(
            UnknownFieldSet.newBuilder().mergeLengthDelimitedField(field, value).build())
        .build();
  }

  /**
   * Returns the sender's peer ID, or null if the message is not a Ratis server-to-server request.
   */
  public static @Nullable String senderOf(@Nullable Object message) {
    RaftRpcRequestProto header = header(message);
    return header == null ? null : header.getRequestorId().toStringUtf8();
  }

  /** Returns the header, or null if the message is not a Ratis server-to-server request. */
  public static @Nullable RaftRpcRequestProto header(@Nullable Object message) {
    if (message instanceof AppendEntriesRequestProto append) {
      return append.getServerRequest();
    }
    if (message instanceof RequestVoteRequestProto vote) {
      return vote.getServerRequest();
    }
    if (message instanceof ReadIndexRequestProto readIndex) {
      return readIndex.getServerRequest();
    }
    if (message instanceof StartLeaderElectionRequestProto start) {
      return start.getServerRequest();
    }
    return message instanceof InstallSnapshotRequestProto install
        ? install.getServerRequest()
        : null;
  }

  /** Returns a copy of a request for which {@link #header} is not null, with another header. */
  @SuppressWarnings("unchecked") // each branch builds a message of the same class
  public static <T> T withHeader(T message, RaftRpcRequestProto header) {
    if (message instanceof AppendEntriesRequestProto append) {
      return (T) append.toBuilder().setServerRequest(header).build();
    }
    if (message instanceof RequestVoteRequestProto vote) {
      return (T) vote.toBuilder().setServerRequest(header).build();
    }
    if (message instanceof ReadIndexRequestProto readIndex) {
      return (T) readIndex.toBuilder().setServerRequest(header).build();
    }
    if (message instanceof StartLeaderElectionRequestProto start) {
      return (T) start.toBuilder().setServerRequest(header).build();
    }
    return (T) ((InstallSnapshotRequestProto) message).toBuilder().setServerRequest(header).build();
  }
}
