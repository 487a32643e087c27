package io.tidemark.raftcore.transport;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.jspecify.annotations.Nullable;

/** Reads and writes the leader history in the header of Ratis's server-to-server requests. */
public final class RaftRpcHeaders {

  /** The number of the additional header field with a leader's {@code LeaderHistory}. */
  private static final int LEADER_HISTORY = 1001;

  private RaftRpcHeaders() {}

  /** Returns the leader history of a header, or null if it is absent. */
  public static @Nullable ByteString leaderHistory(RaftRpcRequestProto header) {
    List<ByteString> values =
        header.getUnknownFields().getField(LEADER_HISTORY).getLengthDelimitedList();
    return values.isEmpty() ? null : values.get(0);
  }

  /** Returns a copy of a header with a leader history, which Ratis ignores. */
  public static RaftRpcRequestProto withLeaderHistory(
      RaftRpcRequestProto header, ByteString value) {
    return header.toBuilder()
        .mergeUnknownFields(
            UnknownFieldSet.newBuilder().mergeLengthDelimitedField(LEADER_HISTORY, value).build())
        .build();
  }

  /** Adds the {@link #LEADER_HISTORY}, which the parser discards, from the serialized request. */
  static AppendEntriesRequestProto restoreLeaderHistory(
      AppendEntriesRequestProto request, CodedInputStream input) throws IOException {
    if (!skipTo(AppendEntriesRequestProto.SERVERREQUEST_FIELD_NUMBER, input)) {
      return request;
    }
    input.pushLimit(input.readRawVarint32());
    return skipTo(LEADER_HISTORY, input)
        ? request.toBuilder()
            .setServerRequest(withLeaderHistory(request.getServerRequest(), input.readBytes()))
            .build()
        : request;
  }

  private static boolean skipTo(int field, CodedInputStream input) throws IOException {
    for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
      if (tag == ((field << 3) | WireFormat.WIRETYPE_LENGTH_DELIMITED)) {
        return true;
      }
      input.skipField(tag);
    }
    return false;
  }
}
