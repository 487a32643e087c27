package io.tidemark.raftcore.ratis.rpc;

import io.tidemark.raftcore.metrics.PeerMetrics;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.jspecify.annotations.Nullable;

/**
 * Counts the bytes received and sent, per peer, on incoming Raft RPCs. The peer is identified by
 * the header of a call's first message. Tidemark's own peer RPCs have no such header and are
 * counted elsewhere. Thread-safe.
 */
public final class PeerTrafficInterceptor implements ServerInterceptor {
  private final PeerMetrics peerMetrics;

  public PeerTrafficInterceptor(PeerMetrics peerMetrics) {
    this.peerMetrics = peerMetrics;
  }

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    CountingServerCall<ReqT, RespT> countingCall = new CountingServerCall<>(call);
    return new SimpleForwardingServerCallListener<>(next.startCall(countingCall, headers)) {
      @Override
      public void onMessage(ReqT message) {
        countingCall.recordReceived(message);
        super.onMessage(message);
      }

      @Override
      public void onCancel() {
        PeerMetrics.Peer from = countingCall.peer;
        if (from != null) {
          from.recordReceiveFailure();
        }
        super.onCancel();
      }
    };
  }

  private final class CountingServerCall<ReqT, RespT>
      extends SimpleForwardingServerCall<ReqT, RespT> {
    /** Set by the first request, before any response is sent. */
    private volatile PeerMetrics.@Nullable Peer peer;

    CountingServerCall(ServerCall<ReqT, RespT> call) {
      super(call);
    }

    void recordReceived(ReqT message) {
      PeerMetrics.Peer from = peer;
      if (from == null) {
        String sender = RaftRpcHeaders.senderOf(message);
        if (sender == null) {
          return;
        }
        from = peerMetrics.peer(sender);
        peer = from;
      }
      from.recordReceived(size(message));
    }

    @Override
    public void sendMessage(RespT message) {
      PeerMetrics.Peer to = peer;
      if (to != null) {
        to.recordSent(size(message));
      }
      super.sendMessage(message);
    }
  }

  private static long size(@Nullable Object message) {
    return message instanceof MessageLite proto ? proto.getSerializedSize() : 0;
  }
}
