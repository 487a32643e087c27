package io.tidemark.member.timeline;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.member.config.DirectoryIdentity;
import io.tidemark.member.config.RaftMemberConfig;
import io.tidemark.member.datadir.TimelineFile;
import io.tidemark.raftcore.WrongClusterException;
import io.tidemark.raftcore.config.PeerInfo;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the {@link TimelineRules} in a running member. An initial member starts without a
 * timeline, because it must not wait for its peers, and exchanges no Raft message until it has one.
 *
 * <p>Thread-safe; this object's lock guards changes of the file. A change blocks for an fsync.
 * {@link #check} makes one only before the member's first term, and {@link #onCall} once per
 * initial member.
 */
public final class TimelineMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(TimelineMonitor.class);

  private final RaftMemberConfig config;
  private final TimelineFile file;
  private final Dependencies member;

  @GuardedBy("this")
  private String loggedReason = "";

  @GuardedBy("this")
  private boolean fenced;

  /**
   * The state of the local member.
   *
   * @param voters supplies the voting members, which may include the local one
   * @param isVoter tests whether a member ID is a voter of the Raft configuration
   * @param isRemoved tests whether a member ID has been removed from the member table
   * @param stop stops the member with an error
   * @param onFenced stops the member for good, because of the given peer
   */
  public record Dependencies(
      Supplier<List<PeerInfo>> voters,
      LongPredicate isVoter,
      LongPredicate isRemoved,
      LongSupplier term,
      BooleanSupplier hasLeader,
      Consumer<IOException> stop,
      Consumer<PeerView> onFenced) {}

  public TimelineMonitor(RaftMemberConfig config, TimelineFile file, Dependencies member) {
    this.config = config;
    this.file = file;
    this.member = member;
  }

  public TimelineRules rules() {
    return new TimelineRules(config.clusterId(), config.memberId(), file.identity());
  }

  /** Returns whether the timeline can still change, so that the peers should be probed often. */
  public boolean isBootstrapping() {
    return config.isInitialMember()
        && (!file.identity().hasTimeline() || member.term().getAsLong() == 0);
  }

  /**
   * Evaluates the latest response of each peer that responds.
   *
   * @param responses only after every peer has responded or failed once
   */
  public synchronized void check(Map<PeerInfo, DescribeClusterResponse> responses) {
    List<PeerView> peers = PeerView.of(responses);
    if (fenced || member.hasLeader().getAsBoolean()) {
      return;
    }
    List<PeerInfo> voters = member.voters().get();
    List<PeerView> views = peers.stream().filter(view -> voters.contains(view.peer())).toList();
    boolean autopilot = config.backgroundTasks().autopilot() != null;
    try {
      apply(
          rules()
              .evaluate(
                  views,
                  voters.size(),
                  isBootstrapping(),
                  autopilot,
                  DirectoryIdentity::newTimeline));
    } catch (IOException e) {
      member.stop().accept(e);
    }
  }

  @GuardedBy("this")
  private void apply(TimelineRules.Decision decision) throws IOException {
    if (decision.identity() != null) {
      file.update(decision.identity());
      LOG.atInfo()
          .addKeyValue("local-member-id", Long.toHexString(config.memberId()))
          .addKeyValue("timeline", file.timeline())
          .log("agreed on the timeline of the new cluster");
    } else if (decision.fatal()) {
      stop(decision.reason());
    } else if (!decision.reason().isEmpty() && !decision.reason().equals(loggedReason)) {
      loggedReason = decision.reason();
      LOG.atInfo()
          .addKeyValue("local-member-id", Long.toHexString(config.memberId()))
          .addKeyValue("reason", loggedReason)
          .log("waiting to agree on the timeline of the new cluster");
    }
  }

  /**
   * Stops the member if its timeline is fenced, and returns whether it is. This also applies with a
   * leader, or the recovered cluster and the old one would both serve.
   *
   * @param upToDate whether the local member table is known to be current
   */
  public synchronized boolean checkFence(
      Map<PeerInfo, DescribeClusterResponse> responses, boolean upToDate) {
    if (!fenced) {
      Optional<PeerView> survivor =
          new FenceRules(file.identity(), member.isVoter(), member.isRemoved())
              .findFence(PeerView.of(responses), upToDate);
      fenced = survivor.isPresent();
      survivor.ifPresent(member.onFenced());
    }
    return fenced;
  }

  private synchronized void admit(DescribeClusterRequest request) {
    Optional<DirectoryIdentity> changed = rules().admit(request, config.initialMembers());
    try {
      if (changed.isPresent()) {
        file.update(changed.get());
      }
    } catch (IOException e) {
      member.stop().accept(e);
    }
  }

  /** Evaluates a probe of this member by another one, before the response is built. */
  public void onCall(DescribeClusterRequest request) {
    if (request.hasAdmission()) {
      admit(request);
    }
    List<PeerInfo> voters = member.voters().get();
    if (voters.size() == 1 && voters.get(0).id() == config.memberId()) {
      List<String> urls = voters.get(0).urlStrings();
      rules().checkCallerOfSoleVoter(request.getCaller(), urls).ifPresent(this::stop);
    }
  }

  private void stop(String error) {
    member.stop().accept(new WrongClusterException(error));
  }
}
