package io.tidemark.ctl.bench.client;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import org.jspecify.annotations.Nullable;

/** What one caller does over and over. Thread: the caller's, one call at a time. */
public interface BenchOperation {
  /** One unary call. */
  record UnaryCall(MethodDescriptor<MessageLite, byte[]> method, MessageLite request) {
    /** Sends it; {@code listener} gets the answer and the end, on the channel's event loop. */
    public void send(Channel channel, ClientCall.Listener<byte[]> listener) {
      ClientCall<MessageLite, byte[]> call = channel.newCall(method, CallOptions.DEFAULT);
      call.start(listener, new Metadata());
      call.request(2);
      call.sendMessage(request);
      call.halfClose();
    }
  }

  /** Begins the next operation. */
  UnaryCall firstCall();

  /** What follows after an answer; null when the operation is complete. */
  @Nullable UnaryCall nextCall(byte[] response);
}
