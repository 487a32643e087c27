package io.tidemark.raftcore.peer;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;

/**
 * Request of the {@code Describe} RPC, which returns a {@link DescribeClusterResponse}. It is the
 * only peer RPC that does not require the cluster ID, so a joining member uses it to discover the
 * cluster and its members.
 *
 * <p>Wire format: linearizable flag (1 byte), member ID (8 bytes).
 *
 * @param linearizable whether the response should reflect all entries committed before the request;
 *     the server waits at most two seconds for that
 * @param memberId the member whose removal status is requested, or 0 for none
 */
public record DescribeClusterRequest(boolean linearizable, long memberId) {
  static final String SERVICE = "tidemark.cluster.v1";
  static final MethodDescriptor<byte[], byte[]> METHOD =
      ByteArrayMethodDescriptors.unary(SERVICE, "Describe");

  private static final int BYTES = 1 + Long.BYTES;

  /** Sends this request without blocking. The future fails if the RPC fails. */
  public CompletableFuture<DescribeClusterResponse> send(Channel channel, long timeoutNanos) {
    return unaryCall(channel, METHOD, encode(), callOptions(timeoutNanos))
        .thenApply(DescribeClusterResponse::decode);
  }

  static CallOptions callOptions(long timeoutNanos) {
    return CallOptions.DEFAULT.withDeadlineAfter(Math.max(1, timeoutNanos), TimeUnit.NANOSECONDS);
  }

  /** Starts a unary call and returns its response as a future. */
  static CompletableFuture<byte[]> unaryCall(
      Channel channel,
      MethodDescriptor<byte[], byte[]> method,
      byte[] request,
      CallOptions options) {
    CompletableFuture<byte[]> future = new CompletableFuture<>();
    ClientCalls.asyncUnaryCall(
        channel.newCall(method, options),
        request,
        new StreamObserver<>() {
          @Override
          public void onNext(byte[] response) {
            future.complete(response);
          }

          @Override
          public void onError(Throwable failure) {
            future.completeExceptionally(failure);
          }

          @Override
          public void onCompleted() {
            future.completeExceptionally(
                Status.INTERNAL
                    .withDescription("call completed without a response")
                    .asRuntimeException());
          }
        });
    return future;
  }

  byte[] encode() {
    return ByteBuffer.allocate(BYTES).put((byte) (linearizable ? 1 : 0)).putLong(memberId).array();
  }

  /**
   * Decodes a request.
   *
   * @throws IllegalArgumentException if the length is wrong
   */
  static DescribeClusterRequest decode(byte[] bytes) {
    if (bytes.length != BYTES) {
      throw new IllegalArgumentException("malformed Describe request: " + bytes.length + " bytes");
    }
    ByteBuffer in = ByteBuffer.wrap(bytes);
    return new DescribeClusterRequest(in.get() != 0, in.getLong());
  }
}
