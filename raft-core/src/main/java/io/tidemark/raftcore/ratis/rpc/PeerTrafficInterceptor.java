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
 * Counts what other members' Ratis sends to this one and is answered. Who sends stands in the
 * messages, and is the same for all of a call. Other calls say nothing of that, and are counted
 * where they are made. Thread-safe.
 */
public final class PeerTrafficInterceptor implements ServerInterceptor {
  private final PeerMetrics peerMetrics;

  public PeerTrafficInterceptor(PeerMetrics peerMetrics) {
    this.peerMetrics = peerMetrics;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    CountingServerCall<Q, A> countingCall = new CountingServerCall<>(call);
    return new SimpleForwardingServerCallListener<>(next.startCall(countingCall, headers)) {
      @Override
      public void onMessage(Q message) {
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

  private final class CountingServerCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
    /** Set by the first message, before anything answers it. */
    private volatile PeerMetrics.@Nullable Peer peer;

    CountingServerCall(ServerCall<Q, A> call) {
      super(call);
    }

    void recordReceived(Q message) {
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
    public void sendMessage(A message) {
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
