package io.tidemark.raftcore.ratis.rpc;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.jspecify.annotations.Nullable;

/** Who sends a message of Ratis's: it stands in the message, and is the same for all of a call. */
public final class RaftRpcHeaders {
  private RaftRpcHeaders() {}

  /** The sender's Ratis id; null if the message isn't one between Ratis servers. */
  public static @Nullable String senderOf(@Nullable Object message) {
    RaftRpcRequestProto header = header(message);
    return header == null ? null : header.getRequestorId().toStringUtf8();
  }

  /** The header of a request; null as for {@link #senderOf}. */
  static @Nullable RaftRpcRequestProto header(@Nullable Object message) {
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
}
