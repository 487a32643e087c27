package io.tidemark.member.bootstrap;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.datadir.MetadataFile;
import io.tidemark.raftcore.WrongClusterException;
import io.tidemark.raftcore.config.PeerInfo;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the decisions of the {@link StartupPolicy} in a running member. An initial member
 * starts without a timeline, because it must not wait for its peers, and exchanges no Raft message
 * until it has one.
 *
 * <p>Thread-safe; this object's lock guards changes of the directory's identity. A change blocks
 * for an fsync. {@link #check} makes one only before the member's first term, and {@link #onCall}
 * once per initial member.
 */
public final class TimelineMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(TimelineMonitor.class);

  private final RaftMemberConfig config;
  private final StartupPolicy policy;
  private final MetadataFile metadata;
  private final Dependencies member;

  @GuardedBy("this")
  private String loggedReason = "";

  @GuardedBy("this")
  private boolean stopped;

  /**
   * The state of the local member.
   *
   * @param voters supplies the voting members, which may include the local one
   * @param isRemoved tests whether a member ID has been removed from the member table
   * @param stop stops the member with an error
   * @param onFenced stops the member for good; takes the operation to report, and the error
   */
  public record Dependencies(
      Supplier<List<PeerInfo>> voters,
      LongPredicate isRemoved,
      LongSupplier term,
      BooleanSupplier hasLeader,
      Consumer<IOException> stop,
      BiConsumer<String, IOException> onFenced) {}

  public TimelineMonitor(RaftMemberConfig config, MetadataFile metadata, Dependencies member) {
    this.config = config;
    this.policy = new StartupPolicy(config, StartupMode.STATIC, false);
    this.metadata = metadata;
    this.member = member;
  }

  public DirectoryIdentity directory() {
    return metadata.get().directory();
  }

  /** Returns the ID of the timeline, or an empty string if there is none yet. */
  public String timeline() {
    return metadata.get().timeline();
  }

  /** Returns whether the timeline can still change, so that the peers should be probed often. */
  public boolean isBootstrapping() {
    return config.isInitialMember()
        && TimelineRules.of(metadata.get()).isBootstrapping(member.term());
  }

  /** Returns a probe, which asks for admission while the timeline can still change. */
  public DescribeClusterRequest.Builder newProbe() {
    return TimelineRules.of(metadata.get()).newProbe(isBootstrapping());
  }

  /**
   * Evaluates the latest response of each peer that responds, and returns whether the member goes
   * on running.
   *
   * @param complete whether every peer has responded or failed once
   * @param upToDate whether the local member table is known to be current
   */
  public synchronized boolean check(
      Map<PeerInfo, DescribeClusterResponse> responses, boolean complete, boolean upToDate) {
    if (!stopped) {
      StartupPolicy.RaftState raft =
          new StartupPolicy.RaftState(
              member.voters().get(),
              member.isRemoved(),
              isBootstrapping(),
              complete && !member.hasLeader().getAsBoolean(),
              upToDate);
      carryOut(
          policy.decide(
              metadata.get(), PeerResponses.ofProbes(config.memberId(), responses), raft));
    }
    return !stopped;
  }

  @GuardedBy("this")
  private void carryOut(StartupDecision decision) {
    switch (decision.action()) {
      case RESUME -> {}
      case BOOTSTRAP -> {
        if (store(Objects.requireNonNull(decision.directory()))) {
          LOG.atInfo()
              .addKeyValue("local-member-id", Long.toHexString(config.memberId()))
              .addKeyValue("timeline", timeline())
              .log("agreed on the timeline of the new cluster");
        }
      }
      case WAIT -> {
        if (!decision.reason().equals(loggedReason)) {
          loggedReason = decision.reason();
          LOG.atInfo()
              .addKeyValue("local-member-id", Long.toHexString(config.memberId()))
              .addKeyValue("reason", loggedReason)
              .log("waiting to agree on the timeline of the new cluster");
        }
      }
      case REFUSE -> stop(new WrongClusterException(decision.reason()));
      case FENCE -> {
        stopped = true;
        PeerView survivor = decision.members().get(0);
        member
            .onFenced()
            .accept(
                "probing " + survivor.peer().peerUrls() + " on timeline " + survivor.timeline(),
                new WrongClusterException(decision.reason()));
      }
      case JOIN, FORCE, REJOIN -> throw new IllegalStateException("already running: " + decision);
    }
  }

  /** Evaluates a probe of this member by another one, before the response is built. */
  public void onCall(DescribeClusterRequest request) {
    if (request.hasAdmission()) {
      admit(request);
    }
    List<PeerInfo> voters = member.voters().get();
    if (voters.size() == 1 && voters.get(0).id() == config.memberId()) {
      TimelineRules.of(metadata.get())
          .checkCallerOfSoleVoter(request.getCaller(), voters.get(0).urlStrings())
          .ifPresent(error -> stop(new WrongClusterException(error)));
    }
  }

  private synchronized void admit(DescribeClusterRequest request) {
    Optional<DirectoryIdentity> changed =
        TimelineRules.of(metadata.get()).admit(request, config.initialMembers());
    if (changed.isPresent()) {
      store(changed.get());
    }
  }

  /** Returns false, and stops the member, if the disk fails. */
  @GuardedBy("this")
  private boolean store(DirectoryIdentity directory) {
    try {
      metadata.update(stored -> stored.withDirectory(directory));
      return true;
    } catch (IOException e) {
      stop(e);
      return false;
    }
  }

  private synchronized void stop(IOException error) {
    stopped = true;
    member.stop().accept(error);
  }
}
