package io.tidemark.raftcore.ratis.handler;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.tidemark.common.failpoint.Failpoint;
import io.tidemark.raftcore.PeerIds;
import io.tidemark.raftcore.metrics.PeerMetrics;
import io.tidemark.raftcore.transport.TimelineHeader;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Validates the group, recipient, sender and timeline of Raft requests. Ratis checks only the
 * group. Thread-safe.
 *
 * <p>If a stale DNS record points to a member that has taken over another member's IP address, the
 * leader would count that member's acknowledgements twice and commit entries without a quorum.
 * Rejecting a request for another recipient also makes the sender resolve the name again.
 *
 * <p>Ratis interns every sender ID for the life of the JVM, and the metrics keep series for it, so
 * arbitrary IDs would leak memory. Unknown senders cannot all be rejected, because a lagging member
 * may not have the leader in its member list yet. Therefore only the first {@value
 * #MAX_UNKNOWN_SENDERS} are admitted.
 *
 * <p>Ratis follows any leader with a higher term. After {@code --force-new-cluster}, the removed
 * members could elect a leader among themselves, which would pull the surviving member back into
 * the old cluster and its divergent data.
 *
 * <p>Compare etcd's {@code checkClusterCompatibilityFromHeader} and {@code IsIDRemoved}.
 */
public final class RaftRequestValidator {
  private static final Logger LOG = LoggerFactory.getLogger(RaftRequestValidator.class);
  private static final int MAX_UNKNOWN_SENDERS = 64;

  private final ByteString group;
  private final String self;
  private final ByteString selfBytes;
  private final Predicate<String> isKnownMember;
  private final Predicate<String> isRemoved;
  private final TimelineHeader timeline;
  private final PeerMetrics metrics;

  @GuardedBy("this")
  private final Set<String> unknownSenders = new HashSet<>();

  /**
   * Creates the validator of one member. The predicates are called for each request, and must not
   * block.
   *
   * @param self this member's Ratis peer ID
   * @param isKnownMember tests whether a peer ID belongs to a member
   * @param isRemoved tests whether a well-formed peer ID belongs to a removed member
   * @param metrics has series only for the senders that this validator admits
   */
  public RaftRequestValidator(
      UUID group,
      String self,
      Predicate<String> isKnownMember,
      Predicate<String> isRemoved,
      TimelineHeader timeline,
      PeerMetrics metrics) {
    this.group = RaftGroupId.valueOf(group).toByteString();
    this.self = self;
    this.selfBytes = ByteString.copyFromUtf8(self);
    this.isKnownMember = isKnownMember;
    this.isRemoved = isRemoved;
    this.timeline = timeline;
    this.metrics = metrics;
  }

  PeerMetrics metrics() {
    return metrics;
  }

  /**
   * Returns the reason to reject a request, or null.
   *
   * @param metadata the metadata of the call, or null if an earlier request has passed with it
   */
  @Nullable String validate(RaftRpcRequestProto header, @Nullable Metadata metadata) {
    if (!header.getRaftGroupId().getId().equals(group)) {
      return "cluster ID mismatch: the peer URL leads to member " + self + " of another cluster";
    }
    if (!header.getReplyId().equals(selfBytes)) {
      return "member ID mismatch: the peer URL leads to member " + self;
    }
    String sender = header.getRequestorId().toStringUtf8();
    if (Failpoint.BEFORE_RECEIVE.hit(header)) {
      return "simulated network partition";
    }
    if (!isCurrentOrFormer(sender) && !admitUnknown(sender)) {
      return "the sender is not a member of this cluster";
    }
    String timelineError = metadata == null ? null : timeline.validate(metadata);
    if (timelineError != null || !isRemoved.test(sender)) {
      return timelineError;
    }
    LOG.atWarn()
        .addKeyValue("local-member-id", self)
        .addKeyValue("removed-member-id", sender)
        .log("rejected Raft message from removed member");
    return "member " + sender + " has been permanently removed from the cluster";
  }

  private boolean isCurrentOrFormer(String sender) {
    return isKnownMember.test(sender) || (PeerIds.isWellFormed(sender) && isRemoved.test(sender));
  }

  private synchronized boolean admitUnknown(String sender) {
    unknownSenders.removeIf(this::isCurrentOrFormer);
    if (unknownSenders.size() < MAX_UNKNOWN_SENDERS && PeerIds.isWellFormed(sender)) {
      unknownSenders.add(sender);
    }
    return unknownSenders.contains(sender);
  }
}
