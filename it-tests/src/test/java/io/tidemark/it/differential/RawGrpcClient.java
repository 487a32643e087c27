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

/** Asks one member: bytes out, bytes in, one attempt each. */
final class RawGrpcClient implements AutoCloseable {
  private static final long TIMEOUT_SECONDS = 30;

  private final ManagedChannel channel;

  private RawGrpcClient(ManagedChannel channel) {
    this.channel = channel;
  }

  /** A connection to {@code host:port}, made when first used. */
  static RawGrpcClient connect(String endpoint) {
    return new RawGrpcClient(
        NettyChannelBuilder.forTarget(endpoint).usePlaintext().disableRetry().build());
  }

  /** Sends one request, and nothing after it on a stream; completes when the call has ended. */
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
