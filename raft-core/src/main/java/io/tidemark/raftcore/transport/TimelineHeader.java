package io.tidemark.raftcore.transport;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC metadata in which a call on the peer port names the sender's timeline. Every call except
 * those of the {@code Discovery} service is rejected unless the recipient is on the same timeline.
 * Thread-safe.
 *
 * @param timeline supplies the member's timeline, or an empty string while it has none
 */
public record TimelineHeader(Supplier<String> timeline) implements ServerInterceptor {
  /** The header of a process that has no timeline. */
  static final TimelineHeader NONE = new TimelineHeader(() -> "");

  private static final Metadata.Key<String> KEY =
      Metadata.Key.of("tidemark-timeline", Metadata.ASCII_STRING_MARSHALLER);

  /** Returns the reason to reject a call with these headers, or null. */
  public @Nullable String validate(Metadata headers) {
    String sender = Objects.requireNonNullElse(headers.get(KEY), "");
    String local = timeline.get();
    return local.isEmpty() || !local.equals(sender) ? mismatch(local, sender) : null;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    String error = validate(headers);
    if (error == null) {
      return next.startCall(call, headers);
    }
    call.close(Status.FAILED_PRECONDITION.withDescription(error), new Metadata());
    return new ServerCall.Listener<>() {};
  }

  /** Describes why two members do not exchange messages. */
  public static String mismatch(String recipient, String sender) {
    return recipient.isEmpty() || sender.isEmpty()
        ? "the members have not agreed on a timeline yet"
        : "timeline mismatch: the peer URL leads to a member of another cluster, on timeline "
            + recipient;
  }

  /** Returns the interceptor that adds the header to a member's calls. */
  public ClientInterceptor sender() {
    return new ClientInterceptor() {
      @Override
      public <Q, R> ClientCall<Q, R> interceptCall(
          MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
          @Override
          public void start(Listener<R> listener, Metadata headers) {
            headers.put(KEY, timeline.get());
            super.start(listener, headers);
          }
        };
      }
    };
  }
}
