package io.tidemark.member.membership;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.peerpb.JoinRequest;
import io.tidemark.api.peerpb.JoinResponse;
import io.tidemark.clusterconfig.types.PeerUrls;
import io.tidemark.member.config.AutopilotConfig;
import io.tidemark.raftcore.ReplicationGroup;
import io.tidemark.statemachine.cluster.MemberChanges;
import io.tidemark.statemachine.command.Command;
import java.security.MessageDigest;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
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
 * <p>Thread-safe. Each request waits for other members on a thread of its own. A request that
 * arrives during a change is not queued.
 */
public final class JoinCoordinator {
  private static final Logger LOG = LoggerFactory.getLogger(JoinCoordinator.class);

  /** Several learners may catch up at once, so that an abandoned one blocks no replacement. */
  private static final int MAX_LEARNERS = 4;

  /** A waiting request is retained, and calls every member. A joining member retries. */
  private static final int MAX_PENDING_REQUESTS = 8;

  private static final String BUSY = "another membership change is in progress";

  private final long self;
  private final @Nullable AutopilotConfig autopilot;
  private final ReplicationGroup group;
  private final Cluster cluster;
  private final Executor executor;
  private final AtomicBoolean changing = new AtomicBoolean();
  private final Semaphore permits = new Semaphore(MAX_PENDING_REQUESTS);

  /** The leader's view of the cluster. No future completes exceptionally. */
  public interface Cluster {
    String timeline();

    boolean isAuthEnabled();

    /** Returns the last applied member table. */
    List<Member> members();

    /** Returns the IDs of the read replicas in that table. */
    Set<Long> readReplicas();

    /** Returns the joining ID of the process to which a peer URL leads, or 0 if there is none. */
    CompletableFuture<Long> joiningIdAt(String peerUrl);

    /** Returns whether any member may have had contact with the given one in the last seconds. */
    CompletableFuture<Boolean> isActive(long memberId);

    /** Proposes a change, and completes with the error, if any. */
    CompletableFuture<Optional<EtcdError>> propose(Command change);
  }

  /**
   * Creates the coordinator.
   *
   * @param autopilot null to add no members
   * @param executor runs the requests, which block
   */
  public JoinCoordinator(
      long self,
      @Nullable AutopilotConfig autopilot,
      ReplicationGroup group,
      Cluster cluster,
      Executor executor) {
    this.executor = executor;
    this.self = self;
    this.autopilot = autopilot;
    this.group = group;
    this.cluster = cluster;
  }

  /** Takes the next step towards adding the member, if this member is the leader. */
  public CompletableFuture<JoinResponse> join(JoinRequest request) {
    CompletableFuture<String> result =
        permits.tryAcquire()
            ? CompletableFuture.supplyAsync(() -> step(request), executor)
                .whenComplete((_, _) -> permits.release())
            : CompletableFuture.completedFuture(BUSY);
    return result.thenApply(
        status -> JoinResponse.newBuilder().setMemberId(self).setStatus(status).build());
  }

  private String step(JoinRequest request) {
    if (!group.isLeaderReady() || !request.getTimeline().equals(cluster.timeline())) {
      return "";
    }
    String rejection = authorize(request);
    if (rejection != null) {
      return rejection;
    }
    if (request.getMemberId() == 0 || PeerUrls.parse(request.getPeerUrlsList()).isEmpty()) {
      return EtcdError.MEMBER_BAD_URLS.message();
    }
    List<Member> members = cluster.members();
    for (Member member : members) {
      List<String> shared =
          request.getPeerUrlsList().stream().filter(member.getPeerURLsList()::contains).toList();
      if (shared.isEmpty()) {
        continue;
      }
      if (cluster.readReplicas().contains(member.getID()) && !request.getReadReplica()) {
        return "a read replica has this peer URL; set --read-replica, or remove that member to join as a voter";
      }
      return member.getID() == request.getMemberId()
          ? "this member has been added"
          : remove(member.getID(), shared.get(0), request);
    }
    return add(request);
  }

  /** Returns the reason to reject a request, or null. A member receives all keys, as root does. */
  private @Nullable String authorize(JoinRequest request) {
    if (autopilot == null) {
      return "the leader runs without --autopilot; set the flag on every member";
    }
    if (!autopilot.token().equals(request.getClusterToken())) {
      return "the leader has another --initial-cluster-token; check that flag and --initial-cluster";
    }
    boolean hasPassword = autopilot.rootPassword() != null;
    boolean allowed =
        autopilot.peersAuthenticated()
            || (hasPassword
                ? MessageDigest.isEqual(
                    autopilot.passwordProof(request).toByteArray(),
                    request.getPasswordProof().toByteArray())
                : !cluster.isAuthEnabled());
    return allowed
        ? null
        : "the cluster uses authentication, so a joining member needs credentials; give all members peer certificates (--peer-trusted-ca-file), or the same --root-password-file";
  }

  /**
   * A process that was started twice by mistake, or that a stale name leads to, must not evict the
   * one that has the data.
   */
  private String remove(long id, String peerUrl, JoinRequest request) {
    String member = "member " + Long.toHexString(id);
    if (id == self
        || (group.isConnected(id) && group.isRecentlyActive(id))
        || cluster.isActive(id).join()) {
      return member
          + " is running with this peer URL, or was a moment ago; if that persists, check --initial-advertise-peer-urls";
    }
    return changeIfReached(
        peerUrl,
        request,
        MemberChanges.remove(id, true),
        "remove " + member + ", which lost its data");
  }

  private String add(JoinRequest request) {
    Member learner =
        Member.newBuilder()
            .setID(request.getMemberId())
            .addAllPeerURLs(request.getPeerUrlsList())
            .setIsLearner(true)
            .build();
    boolean replica = request.getReadReplica();
    return changeIfReached(
        request.getPeerUrls(0),
        request,
        replica
            ? MemberChanges.addReadReplica(learner)
            : MemberChanges.add(learner, true, MAX_LEARNERS),
        "add member %x as a %s".formatted(learner.getID(), replica ? "read replica" : "learner"));
  }

  /**
   * Makes a change only if the leader reaches the sender of the request, and no other process, at
   * the URL.
   */
  private String changeIfReached(
      String peerUrl, JoinRequest request, Command change, String description) {
    if (!changing.compareAndSet(false, true)) {
      return BUSY;
    }
    try {
      if (cluster.joiningIdAt(peerUrl).join() != request.getMemberId()) {
        return "the leader does not reach this process at "
            + peerUrl
            + "; check --initial-advertise-peer-urls and what it resolves to";
      }
      Optional<EtcdError> error = cluster.propose(change).join();
      if (error.isPresent()) {
        return "the leader cannot yet " + description + ": " + error.get().message();
      }
      LOG.atInfo()
          .addKeyValue("local-member-id", Long.toHexString(self))
          .addKeyValue("change", description)
          .log("autopilot changed the membership");
      return "the cluster has agreed to " + description;
    } finally {
      changing.set(false);
    }
  }
}
