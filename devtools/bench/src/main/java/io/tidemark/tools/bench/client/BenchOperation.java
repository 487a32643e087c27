package io.tidemark.tools.bench.client;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import org.jspecify.annotations.Nullable;

/**
 * The operation that one benchmark client repeats; it consists of one or more unary RPCs. Not
 * thread-safe: a client has one RPC in flight at a time.
 */
public interface BenchOperation {
  /** A unary RPC that is ready to be sent. */
  record UnaryCall(MethodDescriptor<MessageLite, byte[]> method, MessageLite request) {
    /**
     * Sends the request. {@code listener} receives the response and the status on the channel's
     * event loop.
     */
    public void send(Channel channel, ClientCall.Listener<byte[]> listener) {
      ClientCall<MessageLite, byte[]> call = channel.newCall(method, CallOptions.DEFAULT);
      call.start(listener, new Metadata());
      call.request(2);
      call.sendMessage(request);
      call.halfClose();
    }
  }

  /** Starts the next operation and returns its first RPC. */
  UnaryCall firstCall();

  /** Returns the RPC that follows {@code response}, or null if the operation is complete. */
  default @Nullable UnaryCall nextCall(byte[] response) {
    return null;
  }
}
