package io.tidemark.raftcore.ratis.transport;

import io.tidemark.raftcore.peer.PeerService;
import io.tidemark.raftcore.ratis.rpc.AbortableServerCall;
import io.tidemark.raftcore.ratis.rpc.RaftRpcHeaders;
import java.util.Objects;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Rejects every call on the peer port, except those of the {@code Discovery} service, unless sender
 * and recipient are on the same timeline. Thread-safe.
 *
 * <p>Tidemark's own calls name the sender's timeline in their metadata. Ratis's channels do not
 * know their member when a call starts, so a Raft call names it in an additional field in the
 * header of its first message. Release 0.1.0 ignores both, and sends neither.
 */
public final class TimelineInterceptor implements ServerInterceptor {
  private static final Metadata.Key<String> METADATA_KEY =
      Metadata.Key.of("tidemark-timeline", Metadata.ASCII_STRING_MARSHALLER);

  private final Supplier<String> timeline;
  private final String timelineOfFirstRelease;

  /**
   * Creates the interceptor of one member.
   *
   * @param timeline supplies the member's timeline, or an empty string while it has none
   * @param timelineOfFirstRelease the timeline of a sender that names none
   */
  public TimelineInterceptor(Supplier<String> timeline, String timelineOfFirstRelease) {
    this.timeline = timeline;
    this.timelineOfFirstRelease = timelineOfFirstRelease;
  }

  @Override
  public <ReqT, RespT> ServerCall.Listener<ReqT> interceptCall(
      ServerCall<ReqT, RespT> call, Metadata headers, ServerCallHandler<ReqT, RespT> next) {
    if (PeerService.isDiscovery(call.getMethodDescriptor())) {
      return next.startCall(call, headers);
    }
    return new AbortableServerCall<ReqT, RespT>(call).new AbortableListener(next, headers) {
      private boolean checked;

      @Override
      public void onMessage(ReqT message) {
        if (!checked) {
          checked = true;
          RaftRpcRequestProto header = RaftRpcHeaders.header(message);
          String local = timeline.get();
          String sender =
              Objects.requireNonNullElse(
                  header == null ? headers.get(METADATA_KEY) : timelineOf(header),
                  timelineOfFirstRelease);
          if (local.isEmpty() || !local.equals(sender)) {
            abort(Status.FAILED_PRECONDITION.withDescription(mismatch(local, sender)));
          }
        }
        super.onMessage(message);
      }
    };
  }

  /** Describes why two members do not exchange messages. */
  public static String mismatch(String recipient, String sender) {
    return recipient.isEmpty() || sender.isEmpty()
        ? "the members have not agreed on a timeline yet"
        : "timeline mismatch: the peer URL leads to a member of another cluster, on timeline "
            + recipient;
  }

  private static @Nullable String timelineOf(RaftRpcRequestProto header) {
    ByteString timeline = RaftRpcHeaders.extension(header, RaftRpcHeaders.TIMELINE);
    return timeline == null ? null : timeline.toStringUtf8();
  }

  /** Returns the interceptor for a member's own channels. */
  static ClientInterceptor forPeerCalls(Supplier<String> timeline) {
    return new ClientInterceptor() {
      @Override
      public <ReqT, RespT> ClientCall<ReqT, RespT> interceptCall(
          MethodDescriptor<ReqT, RespT> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
          @Override
          public void start(Listener<RespT> listener, Metadata headers) {
            headers.put(METADATA_KEY, timeline.get());
            super.start(listener, headers);
          }
        };
      }
    };
  }

  /** Returns the interceptor for Ratis's channels, which all members in this JVM share. */
  static ClientInterceptor forRaftCalls() {
    return new ClientInterceptor() {
      @Override
      public <ReqT, RespT> ClientCall<ReqT, RespT> interceptCall(
          MethodDescriptor<ReqT, RespT> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
          private boolean sent;

          @Override
          public void sendMessage(ReqT message) {
            super.sendMessage(sent ? message : withTimeline(message));
            sent = true;
          }
        };
      }
    };
  }

  private static <T> T withTimeline(T message) {
    RaftRpcRequestProto header = RaftRpcHeaders.header(message);
    String timeline =
        header == null
            ? null
            : PeerNameResolverProvider.timelineOf(header.getRequestorId().toStringUtf8());
    if (header == null || timeline == null) {
      return message;
    }
    return RaftRpcHeaders.withHeader(
        message,
        RaftRpcHeaders.withExtension(
            header, RaftRpcHeaders.TIMELINE, ByteString.copyFromUtf8(timeline)));
  }
}
