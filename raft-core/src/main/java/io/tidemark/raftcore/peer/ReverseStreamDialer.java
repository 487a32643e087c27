package io.tidemark.raftcore.peer;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tidemark.api.peerpb.ReverseRequest;
import io.tidemark.api.peerpb.ReverseResponse;
import io.tidemark.common.concurrent.Futures;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Opens reverse streams to every other member: streams on which that member sends the requests and
 * this one responds (see {@link ReverseStreamRegistry}). Followers open them too, so that they
 * already exist when a follower is elected.
 *
 * <p>{@link #maintain} is confined to the timer thread; requests are served on gRPC threads. No
 * method blocks. The streams close with their channels.
 */
public final class ReverseStreamDialer {
  private final PeerRpcMethods methods;
  private final String self;
  private final PeerClient peerClient;
  private final List<PeerHandler<?, ?>> leaderMethods = new CopyOnWriteArrayList<>();
  private final Map<Key, Stream> streams = new HashMap<>();
  private boolean pingDue;

  private record Key(String peerId, PeerHandler<?, ?> method) {}

  /**
   * Creates a dialer with no streams.
   *
   * @param self this member's peer ID
   */
  public ReverseStreamDialer(PeerRpcMethods methods, String self, PeerClient peerClient) {
    this.methods = methods;
    this.self = self;
    this.peerClient = peerClient;
  }

  /** Adds the methods for which {@link #maintain} opens streams. */
  public void serve(List<PeerHandler<?, ?>> handlers) {
    leaderMethods.addAll(handlers);
  }

  /**
   * Opens missing streams and cancels those to removed members. Must be called twice per election
   * timeout. Every second call pings all streams, which is three times per idle timeout.
   *
   * @param peerIds all other members
   * @param leader whether this member is the leader; only the leader overrides gRPC's reconnect
   *     backoff
   */
  public void maintain(Collection<String> peerIds, boolean leader) {
    pingDue = !pingDue;
    streams.forEach((key, stream) -> {
      if (!peerIds.contains(key.peerId())) {
        stream.cancel();
      }
    });
    streams.values().removeIf(stream -> stream.closed);
    for (String peerId : peerIds) {
      ManagedChannel channel = peerClient.channel(peerId);
      boolean reopened = false;
      ReverseResponse ping =
          ReverseResponse.newBuilder()
              .setPing(ReverseResponse.Ping.newBuilder().setSender(self).setRecipient(peerId))
              .build();
      for (PeerHandler<?, ?> method : leaderMethods) {
        Key key = new Key(peerId, method);
        Stream stream = streams.get(key);
        if (stream == null) {
          stream = new Stream(channel, method);
          streams.put(key, stream);
          stream.start(ping);
          reopened = true;
        } else if (pingDue) {
          stream.ping(ping);
        }
      }
      // Resetting the backoff also resolves the peer's name again. That helps a connected channel
      // too, whose stream may have failed because it reached the wrong member.
      if (reopened && (leader || channel.getState(false) == ConnectivityState.READY)) {
        channel.resetConnectBackoff();
      }
    }
  }

  /**
   * A stream that this member opened, on which the peer sends requests. Access to the call is
   * synchronized on this object.
   */
  private final class Stream extends ClientCall.Listener<ReverseRequest> {
    private final ClientCall<ReverseResponse, ReverseRequest> call;
    private final PeerHandler<?, ?> method;
    private volatile boolean closed;

    Stream(ManagedChannel channel, PeerHandler<?, ?> method) {
      this.call = channel.newCall(methods.reverse(method.descriptor()), CallOptions.DEFAULT);
      this.method = method;
    }

    synchronized void start(ReverseResponse ping) {
      call.start(this, new Metadata());
      call.request(1);
      send(ping);
    }

    synchronized void ping(ReverseResponse ping) {
      if (call.isReady()) {
        send(ping);
      }
    }

    synchronized void cancel() {
      closed = true;
      call.cancel("the member was removed", null);
    }

    private synchronized void send(ReverseResponse message) {
      if (!closed) {
        call.sendMessage(message);
      }
    }

    @Override
    public void onMessage(ReverseRequest request) {
      call.request(1);
      ReverseResponse.Builder reply = ReverseResponse.newBuilder().setCallId(request.getCallId());
      Futures.logFailure(
          method
              .serve(request.getRequest())
              .thenAccept(response -> send(reply.setResponse(response).build())));
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      closed = true;
    }
  }
}
