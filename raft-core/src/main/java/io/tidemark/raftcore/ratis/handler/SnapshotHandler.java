package io.tidemark.raftcore.ratis.handler;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.raftcore.ratis.rpc.TermFence;
import io.tidemark.raftcore.ratis.workaround.LogWorkerDrain;
import io.tidemark.raftcore.snapshot.SnapshotReceiver;
import java.util.function.LongConsumer;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Handles InstallSnapshot streams, and logs and counts them. Blocks on disk I/O. Thread-safe.
 *
 * @param onLeaderContact called with the term of each valid request
 */
public record SnapshotHandler(
    RaftRequestValidator validator,
    TermFence fence,
    LogWorkerDrain drain,
    SnapshotReceiver receiver,
    LongConsumer onLeaderContact) {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotHandler.class);

  /** One transfer. Its lock guards the fields that describe it. */
  final class Stream extends RaftCall<InstallSnapshotRequestProto, InstallSnapshotReplyProto> {
    private final SnapshotReceiver.Transfer transfer = receiver.newTransfer();
    private final long startNanos = System.nanoTime();
    private String sender = "";
    private boolean inFlight;
    private long index;
    private long bytes;
    private int lastChunk = -1;

    Stream(
        ServerCall<InstallSnapshotRequestProto, InstallSnapshotReplyProto> call,
        Metadata metadata) {
      super(validator, call, metadata, InstallSnapshotRequestProto::getServerRequest);
    }

    @Override
    void onRequest(InstallSnapshotRequestProto request) {
      onLeaderContact.accept(request.getLeaderTerm());
      recordChunk(request);
      if (!request.getSnapshotChunk().getDone()) {
        receive(request);
      } else {
        // The leader appends as soon as it has the response, and an installation rejects appends.
        deferResponses(() -> install(request));
      }
    }

    private void install(InstallSnapshotRequestProto request) {
      if (!drain.tryInstall(() -> receive(request))) {
        abort(Status.UNAVAILABLE.withDescription("the disk of the Raft log is stalled"));
      }
    }

    private void receive(InstallSnapshotRequestProto request) {
      transfer.receive(
          request,
          () ->
              runFenced(
                  fence, request.getLeaderTerm(), () -> forwardWithoutConfiguration(request)));
    }

    /**
     * Ratis would adopt the sender's latest configuration from any chunk, even from one that it
     * rejects as the leader of a later term. The snapshot itself contains the right one.
     */
    private void forwardWithoutConfiguration(InstallSnapshotRequestProto request) {
      forward(request.toBuilder().clearLastRaftConfigurationLogEntryProto().build());
      onLeaderContact.accept(request.getLeaderTerm()); // the leader has been waiting for the disk
    }

    @Override
    synchronized InstallSnapshotReplyProto onResponse(InstallSnapshotReplyProto reply) {
      if (reply.getRequestIndex() == lastChunk) {
        finish(
            reply.getResult() == InstallSnapshotResult.SUCCESS
                || reply.getResult() == InstallSnapshotResult.ALREADY_INSTALLED);
      }
      return reply;
    }

    @Override
    void onFailure(Throwable cause) {
      receiver.onTransferFailed(cause);
    }

    @Override
    void onEnd() {
      finish(false);
    }

    private synchronized void recordChunk(InstallSnapshotRequestProto request) {
      SnapshotChunkProto chunk = request.getSnapshotChunk();
      if (sender.isEmpty()) {
        sender = request.getServerRequest().getRequestorId().toStringUtf8();
        index = chunk.getTermIndex().getIndex();
        bytes = chunk.getTotalSize();
        inFlight = true;
        validator.metrics().peer(sender).snapshotsReceived().recordStarted();
        addFields(LOG.atInfo()).log("receiving database snapshot");
      }
      if (chunk.getDone()) {
        lastChunk = chunk.getRequestIndex();
      }
    }

    private synchronized void finish(boolean success) {
      if (!inFlight) {
        return;
      }
      inFlight = false;
      long nanos = System.nanoTime() - startNanos;
      validator.metrics().peer(sender).snapshotsReceived().recordFinished(success, nanos);
      if (success) {
        validator.metrics().snapshotSaveSeconds().observe(nanos / 1e9);
        addFields(LOG.atInfo())
            .addKeyValue("download-took", GoDuration.formatMillis(nanos))
            .log("received and saved database snapshot");
      } else {
        addFields(LOG.atWarn()).log("failed to save incoming database snapshot");
      }
    }

    private LoggingEventBuilder addFields(LoggingEventBuilder event) {
      return event
          .addKeyValue("remote-snapshot-sender-id", sender)
          .addKeyValue("incoming-snapshot-index", index)
          .addKeyValue("incoming-snapshot-size-bytes", bytes);
    }
  }
}
