package io.tidemark.raftcore.peer;

import io.tidemark.raftcore.concurrent.Futures;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Opens the streams of {@link ReverseStreamRegistry} to every other member and serves the requests
 * that arrive on them. Followers open them too, so that they already exist when a follower is
 * elected.
 *
 * <p>{@link #maintain} is confined to the timer thread; requests are served on gRPC threads. No
 * method blocks. The streams close with their channels.
 */
public final class ReverseStreamDialer {
  private final PeerRpcMethods methods;
  private final String self;
  private final PeerClient peerClient;
  private final Map<String, Function<byte[], CompletableFuture<byte[]>>> handlers;
  private final Map<Key, Stream> streams = new HashMap<>();

  private record Key(String peerId, String method) {}

  /**
   * Creates a dialer with no streams.
   *
   * @param self this member's peer ID
   */
  public ReverseStreamDialer(UUID group, String self, PeerClient peerClient, PeerHandler handler) {
    this.methods = new PeerRpcMethods(group);
    this.self = self;
    this.peerClient = peerClient;
    this.handlers = PeerService.leaderHandlers(handler);
  }

  /**
   * Opens missing streams, pings all streams, and cancels those to removed members. Must be called
   * twice per election timeout.
   *
   * @param peerIds all other members
   * @param leader whether this member is the leader; only the leader overrides gRPC's reconnect
   *     backoff
   */
  public void maintain(Collection<String> peerIds, boolean leader) {
    streams.forEach(
        (key, stream) -> {
          if (!peerIds.contains(key.peerId())) {
            stream.cancel();
          }
        });
    streams.values().removeIf(stream -> stream.closed);
    for (String peerId : peerIds) {
      ManagedChannel channel = peerClient.channel(peerId);
      boolean reopened = false;
      for (String method : PeerRpcMethods.LEADER_METHODS) {
        Key key = new Key(peerId, method);
        Stream stream = streams.get(key);
        byte[] ping = ReverseFrameCodec.ping(self, peerId);
        if (stream == null) {
          stream =
              new Stream(channel.newCall(methods.reverse(method), CallOptions.DEFAULT), method);
          streams.put(key, stream);
          stream.start(ping);
          reopened = true;
        } else {
          stream.ping(ping);
        }
      }
      // This also resolves the name again: a connected channel may have reached the wrong member.
      if (reopened && (leader || channel.getState(false) == ConnectivityState.READY)) {
        channel.resetConnectBackoff();
      }
    }
  }

  /** One reverse stream. Its monitor serializes access to the call. */
  private final class Stream extends ClientCall.Listener<byte[]> {
    private final ClientCall<byte[], byte[]> call;
    private final String method;
    private volatile boolean closed;

    Stream(ClientCall<byte[], byte[]> call, String method) {
      this.call = call;
      this.method = method;
    }

    synchronized void start(byte[] ping) {
      call.start(this, new Metadata());
      call.request(1);
      send(ping);
    }

    synchronized void ping(byte[] ping) {
      if (call.isReady()) {
        send(ping);
      }
    }

    synchronized void cancel() {
      closed = true;
      call.cancel("the member was removed", null);
    }

    private synchronized void send(byte[] frame) {
      if (!closed) {
        call.sendMessage(frame);
      }
    }

    @Override
    public void onMessage(byte[] frame) {
      call.request(1);
      long callId = ReverseFrameCodec.callId(frame);
      Futures.logFailure(
          Objects.requireNonNull(handlers.get(method))
              .apply(ReverseFrameCodec.payload(frame))
              .exceptionally(failure -> PeerService.NO_RESULT)
              .thenAccept(response -> send(ReverseFrameCodec.encode(callId, response))));
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      closed = true;
    }
  }
}
