package io.tidemark.raftcore.peer;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.api.peerpb.JoinRequest;
import io.tidemark.api.peerpb.JoinResponse;
import io.tidemark.api.peerpb.PeerHashKvRequest;
import io.tidemark.api.peerpb.PeerHashKvResponse;
import io.tidemark.api.peerpb.ReadIndexRequest;
import io.tidemark.api.tidemarkpb.MemberStatus;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Handles the RPCs that a member receives from its peers. Called on gRPC threads. */
public interface PeerHandler {
  /**
   * Appends a forwarded proposal to the log if this member is the leader. The future never
   * completes exceptionally.
   */
  CompletableFuture<SubmitResult> forward(ByteString entry);

  /**
   * Returns a read index acknowledged by a quorum. The future fails if this member is not the
   * leader.
   */
  CompletableFuture<Long> readIndex(ReadIndexRequest request);

  /**
   * Renews leases and returns the granted TTL of each. The future fails if this member cannot renew
   * them.
   */
  CompletableFuture<long[]> keepAlive(long[] ids);

  /**
   * Validates the membership change encoded in an entry and returns the rejection, if any. The
   * future fails if this member is not the leader.
   */
  CompletableFuture<Optional<EtcdError>> validateMemberChange(ByteString entry);

  /**
   * Returns this member's KV hash if it is available. The future fails if the store cannot be read.
   */
  CompletableFuture<PeerHashKvResponse> hashKv(PeerHashKvRequest request);

  /** Returns this member's status and statistics. The future never completes exceptionally. */
  CompletableFuture<MemberStatus> memberStats();

  /**
   * Returns this member's view of the cluster. The future fails if too many requests are pending.
   */
  CompletableFuture<DescribeClusterResponse> describe(DescribeClusterRequest request);

  /** Takes the next step towards adding a member that has no data. See {@code --autopilot}. */
  CompletableFuture<JoinResponse> join(JoinRequest request);

  /**
   * Returns whether Raft messages from a member are rejected because it was removed and has left
   * the Raft configuration.
   */
  boolean rejectsMessagesFrom(long memberId);
}
