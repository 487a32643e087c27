package io.tidemark.raftcore.ratis.snapshot;

import io.tidemark.clusterconfig.types.GoDuration;
import io.tidemark.raftcore.metrics.PeerMetrics;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/** Logs and counts the snapshots that this member receives. Thread-safe. */
public final class SnapshotMetricsInterceptor implements ServerInterceptor {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotMetricsInterceptor.class);

  private static final String INSTALL_SNAPSHOT =
      RaftServerProtocolServiceGrpc.getInstallSnapshotMethod().getFullMethodName();

  private final PeerMetrics peerMetrics;

  public SnapshotMetricsInterceptor(PeerMetrics peerMetrics) {
    this.peerMetrics = peerMetrics;
  }

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    if (!call.getMethodDescriptor().getFullMethodName().equals(INSTALL_SNAPSHOT)) {
      return next.startCall(call, headers);
    }
    Transfer<ReqT, RespT> transfer = new Transfer<>(call);
    return new SimpleForwardingServerCallListener<>(next.startCall(transfer, headers)) {
      @Override
      public void onMessage(ReqT message) {
        if (message instanceof InstallSnapshotRequestProto request) {
          transfer.onRequest(request);
        }
        super.onMessage(message);
      }

      @Override
      public void onCancel() {
        transfer.finish(false);
        super.onCancel();
      }

      @Override
      public void onComplete() {
        transfer.finish(false);
        super.onComplete();
      }
    };
  }

  /**
   * One incoming snapshot transfer. Guarded by its own lock, because Ratis may respond on another
   * thread.
   */
  private final class Transfer<ReqT, RespT> extends SimpleForwardingServerCall<ReqT, RespT> {
    private final long startNanos = System.nanoTime();
    private String sender = "";
    private boolean inFlight;
    private long index;
    private long bytes;
    private int lastChunk = -1;

    Transfer(ServerCall<ReqT, RespT> call) {
      super(call);
    }

    synchronized void onRequest(InstallSnapshotRequestProto request) {
      SnapshotChunkProto chunk = request.getSnapshotChunk();
      if (sender.isEmpty()) {
        sender = request.getServerRequest().getRequestorId().toStringUtf8();
        index = chunk.getTermIndex().getIndex();
        bytes = chunk.getTotalSize();
        inFlight = true;
        peerMetrics.peer(sender).snapshotsReceived().recordStarted();
        addFields(LOG.atInfo()).log("receiving database snapshot");
      }
      if (chunk.getDone()) {
        lastChunk = chunk.getRequestIndex();
      }
    }

    @Override
    public void sendMessage(RespT message) {
      if (message instanceof InstallSnapshotReplyProto reply) {
        onReply(reply);
      }
      super.sendMessage(message);
    }

    private synchronized void onReply(InstallSnapshotReplyProto reply) {
      if (reply.getRequestIndex() == lastChunk) {
        finish(
            reply.getResult() == InstallSnapshotResult.SUCCESS
                || reply.getResult() == InstallSnapshotResult.ALREADY_INSTALLED);
      }
    }

    synchronized void finish(boolean success) {
      if (!inFlight) {
        return;
      }
      inFlight = false;
      long nanos = System.nanoTime() - startNanos;
      peerMetrics.peer(sender).snapshotsReceived().recordFinished(success, nanos);
      if (success) {
        peerMetrics.snapshotSaveSeconds().observe(nanos / 1e9);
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
