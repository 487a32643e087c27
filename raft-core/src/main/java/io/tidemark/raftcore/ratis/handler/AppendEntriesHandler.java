package io.tidemark.raftcore.ratis.handler;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.tidemark.raftcore.ratis.election.ElectionDriver;
import io.tidemark.raftcore.ratis.replication.DivergenceDetector;
import io.tidemark.raftcore.ratis.replication.DivisionLeadership;
import io.tidemark.raftcore.ratis.replication.TermConfirmations;
import io.tidemark.raftcore.ratis.rpc.TermFence;
import io.tidemark.raftcore.ratis.workaround.CommitNotifications;
import io.tidemark.raftcore.ratis.workaround.LogWorkerDrain;
import java.util.function.ObjLongConsumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/** Handles the AppendEntries streams of a follower. Thread-safe. */
public final class AppendEntriesHandler {
  private final RaftRequestValidator validator;
  private final TermFence fence;
  private final LogWorkerDrain drain;
  private final DivergenceDetector divergence;
  private final RaftServer.Division division;
  private final DivisionLeadership leadership;
  private final ApplyBacklog backlog;
  private final ElectionDriver elections;
  private final ObjLongConsumer<String> onLeader;

  /**
   * Creates the handler of one member.
   *
   * @param onLeader is given the sender and the term of each stream, before the term is persisted
   */
  public AppendEntriesHandler(
      RaftRequestValidator validator,
      TermFence fence,
      LogWorkerDrain drain,
      DivergenceDetector divergence,
      DivisionLeadership leadership,
      ApplyBacklog backlog,
      ElectionDriver elections,
      ObjLongConsumer<String> onLeader) {
    this.validator = validator;
    this.fence = fence;
    this.drain = drain;
    this.divergence = divergence;
    this.division = leadership.division();
    this.leadership = leadership;
    this.backlog = backlog;
    this.elections = elections;
    this.onLeader = onLeader;
  }

  /** One stream, which belongs to one term. */
  final class Stream extends RaftCall<AppendEntriesRequestProto, AppendEntriesReplyProto> {
    private volatile long term = -1;

    /** The latest heartbeat that names a previous log entry. */
    private volatile @Nullable AppendEntriesRequestProto probe;

    /**
     * The latest request with entries, until it has been counted. Confined to the call's executor.
     */
    private @Nullable AppendEntriesRequestProto uncounted;

    Stream(ServerCall<AppendEntriesRequestProto, AppendEntriesReplyProto> call, Metadata metadata) {
      super(validator, call, metadata, AppendEntriesRequestProto::getServerRequest);
    }

    /**
     * Returns whether the next request cannot block, and may run on the event loop. The first
     * request of a new leader fsyncs the term, a truncation fsyncs the durable index, and a deposed
     * leader waits for its appenders to stop.
     */
    boolean isNonBlocking() {
      return leadership.isFollowerInTerm(term);
    }

    @Override
    void onRequest(AppendEntriesRequestProto request) {
      if (request.getLeaderTerm() > term) {
        onLeader.accept(
            request.getServerRequest().getRequestorId().toStringUtf8(), request.getLeaderTerm());
      }
      elections.onLeaderContact(request.getLeaderTerm());
      String conflict = divergence.findConflict(division, request);
      if (conflict != null) {
        abort(Status.FAILED_PRECONDITION.withDescription("the logs have diverged: " + conflict));
        divergence.stopMember(conflict);
        return;
      }
      term = request.getLeaderTerm();
      if (request.getServerRequest().getCallId() == CommitNotifications.CALL_ID) {
        runFenced(fence, term, () -> CommitNotifications.apply(division, request));
        skip();
        return;
      }
      // Ratis would respond on another thread. It has sent the stream's headers by now.
      if (TermConfirmations.isOne(request) && hasResponded() && leadership.isFollowerInTerm(term)) {
        respondAndContinue(TermConfirmations.acknowledge(request, leadership.commitIndex()));
        return;
      }
      if (request.getEntriesCount() > 0) {
        uncounted = request;
      } else if (request.hasPreviousLog()) {
        probe = request;
      }
      if (term < division.getInfo().getCurrentTerm()) {
        forward(request); // Ratis rejects it under its lock, and tells the sender the current term
      } else if (request.getEntriesCount() == 0) {
        forwardFenced(request);
      } else if (!drain.tryAppend(() -> forwardFenced(request))) {
        abort(Status.ABORTED.withDescription("a snapshot is being installed"));
      }
    }

    private void forwardFenced(AppendEntriesRequestProto request) {
      runFenced(fence, term, () -> forward(request));
    }

    @Override
    void onEnd() {
      if (term >= 0) {
        elections.onStreamClosed(term);
      }
    }

    @Override
    void onReadyForRequest(Runnable readNext) {
      AppendEntriesRequestProto request = uncounted;
      uncounted = null;
      if (request == null) {
        readNext.run();
      } else {
        backlog.onReceived(request, leadership.commitIndex(), readNext);
      }
    }

    @Override
    AppendEntriesReplyProto onResponse(AppendEntriesReplyProto reply) {
      return withDurableMatchIndex(reply, probe, division.getRaftLog().getFlushIndex());
    }
  }

  /**
   * Makes a response acknowledge exactly the entries that match the leader's log and are fsynced.
   *
   * <p>Ratis acknowledges retransmitted entries immediately, even if the first copies still wait
   * for their fsync, so the leader could commit entries that are not durable on a quorum. It also
   * reports no match index for a heartbeat. If an acknowledgement is lost, its entries then stay
   * uncommitted until more are sent, which never happens under a leader that is not ready yet.
   *
   * @param probe the latest heartbeat on the reply's stream that had a previous log entry, or null
   * @param flushIndex the last fsynced index, which is below any pending truncation
   */
  static AppendEntriesReplyProto withDurableMatchIndex(
      AppendEntriesReplyProto reply, @Nullable AppendEntriesRequestProto probe, long flushIndex) {
    if (reply.getResult() != AppendEntriesReplyProto.AppendResult.SUCCESS) {
      return reply;
    }
    long matchingIndex =
        probe != null && probe.getServerRequest().getCallId() == reply.getServerReply().getCallId()
            ? probe.getPreviousLog().getIndex()
            : reply.getMatchIndex();
    long match = Math.min(matchingIndex, flushIndex);
    return match == reply.getMatchIndex() ? reply : reply.toBuilder().setMatchIndex(match).build();
  }
}
