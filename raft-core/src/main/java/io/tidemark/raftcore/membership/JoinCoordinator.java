package io.tidemark.raftcore.membership;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.peerpb.JoinRequest;
import io.tidemark.api.peerpb.JoinResponse;
import io.tidemark.clusterconfig.types.PeerUrls;
import io.tidemark.statemachine.member.MemberChange;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leader's side of {@code --autopilot}: adds a member without data as a learner, after removing
 * the member that had its peer URL. {@link LearnerAutoPromoter} promotes it, unless it joins as a
 * read replica.
 *
 * <p>Each request causes at most one change, which is derived from the member table alone, so a new
 * leader continues where the last one stopped. Changes are ordinary proposals: they need a quorum
 * and pass the strict reconfiguration check.
 *
 * <p>Thread-safe; does not block. A request that arrives during a change is not queued.
 */
public final class JoinCoordinator {
  private static final Logger LOG = LoggerFactory.getLogger(JoinCoordinator.class);

  /** Several learners may catch up at once, so that an abandoned one blocks no replacement. */
  private static final int MAX_LEARNERS = 4;

  private static final String BUSY = "another membership change is in progress";

  private final long self;
  private final @Nullable String token;
  private final ReplicationGroup group;
  private final Supplier<List<Member>> memberTable;
  private final Supplier<Set<Long>> readReplicas;
  private final Function<MemberChange, CompletableFuture<Optional<EtcdError>>> propose;
  private final AtomicBoolean changing = new AtomicBoolean();

  /**
   * Creates the coordinator.
   *
   * @param token the cluster token that a joining member must present; null to add no members
   * @param memberTable supplies the last applied member table
   * @param readReplicas supplies the IDs of the read replicas in that table
   * @param propose validates and proposes a change, and completes with the error, if any
   */
  public JoinCoordinator(
      long self,
      @Nullable String token,
      ReplicationGroup group,
      Supplier<List<Member>> memberTable,
      Supplier<Set<Long>> readReplicas,
      Function<MemberChange, CompletableFuture<Optional<EtcdError>>> propose) {
    this.self = self;
    this.token = token;
    this.group = group;
    this.memberTable = memberTable;
    this.readReplicas = readReplicas;
    this.propose = propose;
  }

  /** Takes the next step towards adding the member, if this member is the leader. */
  public CompletableFuture<JoinResponse> join(JoinRequest request) {
    if (!group.isLeaderReady()) {
      return status("");
    }
    if (token == null) {
      return status("the leader runs without --autopilot; set the flag on every member");
    }
    if (!token.equals(request.getClusterToken())) {
      return status(
          "the leader has another --initial-cluster-token; check that flag and --initial-cluster");
    }
    if (request.getMemberId() == 0 || PeerUrls.parse(request.getPeerUrlsList()).isEmpty()) {
      return status(EtcdError.MEMBER_BAD_URLS.message());
    }
    List<Member> members = memberTable.get();
    for (Member member : members) {
      if (!Collections.disjoint(member.getPeerURLsList(), request.getPeerUrlsList())) {
        if (readReplicas.get().contains(member.getID()) && !request.getReadReplica()) {
          return status(
              "a read replica has this peer URL; set --read-replica, or remove that member to join as a voter");
        }
        return member.getID() == request.getMemberId()
            ? CompletableFuture.completedFuture(JoinResponse.newBuilder().setAdded(true).build())
            : remove(member.getID());
      }
    }
    return isReconciled(members) ? add(request) : status(BUSY);
  }

  private CompletableFuture<JoinResponse> remove(long id) {
    String member = "member " + Long.toHexString(id);
    // A process that was started twice by mistake must not evict the one that has the data.
    if (id == self || (group.isConnected(id) && group.isRecentlyActive(id))) {
      return status(member + " is running with this peer URL; check --initial-advertise-peer-urls");
    }
    return change(new MemberChange.Remove(id, true), "remove " + member + ", which lost its data");
  }

  private CompletableFuture<JoinResponse> add(JoinRequest request) {
    Member learner =
        Member.newBuilder()
            .setID(request.getMemberId())
            .addAllPeerURLs(request.getPeerUrlsList())
            .setIsLearner(true)
            .build();
    String description = "add member " + Long.toHexString(learner.getID());
    return request.getReadReplica()
        ? change(MemberChange.Add.ofReadReplica(learner), description + " as a read replica")
        : change(new MemberChange.Add(learner, true, MAX_LEARNERS), description + " as a learner");
  }

  /** Returns whether every removed member has also left the Raft configuration. */
  private boolean isReconciled(List<Member> members) {
    ConfState conf = group.confState();
    List<Long> ids = members.stream().map(Member::getID).toList();
    return conf.isStable() && ids.containsAll(conf.voters()) && ids.containsAll(conf.learners());
  }

  private CompletableFuture<JoinResponse> change(MemberChange change, String description) {
    if (!changing.compareAndSet(false, true)) {
      return status(BUSY);
    }
    return propose
        .apply(change)
        .whenComplete((error, failure) -> changing.set(false))
        .thenCompose(
            error -> {
              if (error.isPresent()) {
                return status(
                    "the leader cannot yet " + description + ": " + error.get().message());
              }
              LOG.atInfo()
                  .addKeyValue("local-member-id", Long.toHexString(self))
                  .addKeyValue("change", description)
                  .log("autopilot changed the membership");
              return status("the cluster has agreed to " + description);
            });
  }

  private static CompletableFuture<JoinResponse> status(String text) {
    return CompletableFuture.completedFuture(JoinResponse.newBuilder().setStatus(text).build());
  }
}
