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
  private static final long PATIENCE_SECONDS = 30;

  private final ManagedChannel channel;

  private RawGrpcClient(ManagedChannel channel) {
    this.channel = channel;
  }

  /** A connection to {@code host:port}, made when first used. */
  static RawGrpcClient at(String endpoint) {
    return new RawGrpcClient(
        NettyChannelBuilder.forTarget(endpoint).usePlaintext().disableRetry().build());
  }

  /** Sends one request, and nothing after it on a stream; completes when the call has ended. */
  CompletableFuture<RawResponse> ask(DifferentialRequest ask) {
    ClientCall<byte[], byte[]> call =
        channel.newCall(
            ask.call().rawMethod(),
            CallOptions.DEFAULT
                .withExecutor(MoreExecutors.directExecutor())
                .withDeadlineAfter(PATIENCE_SECONDS, TimeUnit.SECONDS));
    ResponseCollector collector = new ResponseCollector();
    call.start(collector, new Metadata());
    call.request(Integer.MAX_VALUE);
    call.sendMessage(ask.request().toByteArray());
    call.halfClose();
    return collector.ended;
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }

  private static final class ResponseCollector extends ClientCall.Listener<byte[]> {
    private final CompletableFuture<RawResponse> ended = new CompletableFuture<>();
    private final List<ByteString> messages = new ArrayList<>();

    @Override
    public void onMessage(byte[] message) {
      messages.add(ByteString.copyFrom(message));
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      ended.complete(RawResponse.of(status, messages));
    }
  }
}
