package io.tidemark.raftcore.ratis.rpc;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.jspecify.annotations.Nullable;

/**
 * Builds the requests that a member submits to its own Ratis server, with unique call IDs.
 * Thread-safe.
 */
public final class LocalRequestFactory {
  private final ClientId clientId = ClientId.randomId();
  private final RaftPeerId peerId;
  private final RaftGroupId groupId;
  private final AtomicLong callIds = new AtomicLong();

  public LocalRequestFactory(RaftPeerId peerId, RaftGroupId groupId) {
    this.peerId = peerId;
    this.groupId = groupId;
  }

  /** Returns a unique call ID for {@link #newWriteRequest}. */
  public long nextCallId() {
    return callIds.incrementAndGet();
  }

  public RaftClientRequest newWriteRequest(long callId, ByteString entry) {
    return RaftClientRequest.newBuilder()
        .setClientId(clientId)
        .setServerId(peerId)
        .setGroupId(groupId)
        .setCallId(callId)
        .setType(RaftClientRequest.writeRequestType())
        .setMessage(Message.valueOf(entry))
        .build();
  }

  /**
   * Builds a leadership transfer request.
   *
   * @param transferee the new leader, or null to only step down
   */
  public TransferLeadershipRequest newTransferLeadershipRequest(
      @Nullable RaftPeerId transferee, Duration timeout) {
    return new TransferLeadershipRequest(
        clientId, peerId, groupId, nextCallId(), transferee, Math.max(1, timeout.toMillis()));
  }
}
