package io.tidemark.it.differential;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** A gRPC client for one member that returns responses as serialized bytes and never retries. */
final class RawGrpcClient implements AutoCloseable {
  private static final long TIMEOUT_SECONDS = 30;

  private final ManagedChannel channel;

  private RawGrpcClient(ManagedChannel channel) {
    this.channel = channel;
  }

  /** Creates a client that connects to {@code host:port} on first use. */
  static RawGrpcClient connect(String endpoint) {
    return new RawGrpcClient(
        NettyChannelBuilder.forTarget(endpoint).usePlaintext().disableRetry().build());
  }

  /**
   * Sends one request and half-closes the call. The future completes normally when the call ends,
   * whatever its status.
   */
  CompletableFuture<RawResponse> send(DifferentialRequest request) {
    ClientCall<byte[], byte[]> call =
        channel.newCall(
            request.rpc().rawMethod(),
            CallOptions.DEFAULT
                .withExecutor(MoreExecutors.directExecutor())
                .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS));
    ResponseCollector responseCollector = new ResponseCollector();
    call.start(responseCollector, new Metadata());
    call.request(Integer.MAX_VALUE);
    call.sendMessage(request.message().toByteArray());
    call.halfClose();
    return responseCollector.response;
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }

  private static final class ResponseCollector extends ClientCall.Listener<byte[]> {
    private final CompletableFuture<RawResponse> response = new CompletableFuture<>();
    private final List<ByteString> messages = new ArrayList<>();

    @Override
    public void onMessage(byte[] message) {
      messages.add(ByteString.copyFrom(message));
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      response.complete(RawResponse.of(status, messages));
    }
  }
}
