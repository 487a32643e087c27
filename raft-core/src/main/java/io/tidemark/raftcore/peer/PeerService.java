package io.tidemark.raftcore.peer;

import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.tidemarkpb.MemberFigures;
import io.tidemark.raftcore.concurrent.Futures;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;

/** The server side of {@link PeerRpcMethods}. */
public final class PeerService {
  /**
   * The unqualified names of the methods on the write and read paths, whose handlers never block.
   */
  public static final Set<String> INLINE_METHODS =
      Set.of(PeerRpcMethods.FORWARD, PeerRpcMethods.READ_INDEX);

  static final byte[] NO_RESULT = new byte[0];

  private PeerService() {}

  /** Returns the peer service of a Raft group, to be added to the peer port. */
  public static ServerServiceDefinition define(UUID group, PeerHandler handler) {
    PeerRpcMethods methods = new PeerRpcMethods(group);
    ServerServiceDefinition.Builder service = ServerServiceDefinition.builder(methods.service());
    leaderHandlers(handler)
        .forEach(
            (method, methodHandler) ->
                service.addMethod(
                    methods.unary(method),
                    ServerCalls.asyncUnaryCall(
                        (request, observer) -> respond(observer, methodHandler.apply(request)))));
    return service
        .addMethod(
            methods.hashKv(),
            ServerCalls.asyncUnaryCall(
                (request, observer) ->
                    respond(
                        observer, hashKv(handler, request).thenApply(PeerHashKvResponse::encode))))
        .addMethod(
            methods.memberStats(),
            ServerCalls.asyncUnaryCall(
                (empty, observer) ->
                    respond(observer, handler.memberStats().thenApply(MemberFigures::toByteArray))))
        .build();
  }

  /**
   * Returns the handlers of {@link PeerRpcMethods#LEADER_METHODS} by name, for unary calls and
   * reverse streams.
   */
  static Map<String, Function<byte[], CompletableFuture<byte[]>>> leaderHandlers(
      PeerHandler handler) {
    return Map.of(
        PeerRpcMethods.FORWARD,
        entry -> handler.forward(entry).thenApply(result -> new byte[] {(byte) result.code()}),
        PeerRpcMethods.READ_INDEX,
        empty -> handler.readIndex().handle((index, failure) -> encode(index, failure)),
        PeerRpcMethods.KEEP_ALIVE,
        ids ->
            handler
                .keepAlive(LongArrayCodec.fromBytes(ids))
                .handle((ttls, failure) -> encode(ttls, failure)),
        PeerRpcMethods.VALIDATE_MEMBER_CHANGE,
        entry ->
            handler.validateMemberChange(entry).handle((error, failure) -> encode(error, failure)));
  }

  private static CompletableFuture<PeerHashKvResponse> hashKv(PeerHandler handler, byte[] request) {
    return PeerHashKvRequest.decode(request)
        .map(handler::hashKv)
        .orElseGet(() -> CompletableFuture.completedFuture(new PeerHashKvResponse.Unavailable()));
  }

  /**
   * Returns the {@code Describe} service, which any client may call, whether or not it is a member.
   */
  public static ServerServiceDefinition defineClusterService(PeerHandler handler) {
    return ServerServiceDefinition.builder(DescribeClusterRequest.SERVICE)
        .addMethod(
            DescribeClusterRequest.METHOD,
            ServerCalls.asyncUnaryCall(
                (request, observer) ->
                    respond(
                        observer,
                        handler
                            .describe(DescribeClusterRequest.decode(request))
                            .thenApply(DescribeClusterResponse::encode))))
        .build();
  }

  private static byte[] encode(@Nullable Optional<EtcdError> error, @Nullable Throwable failure) {
    if (error == null || failure != null) {
      return NO_RESULT;
    }
    return new byte[] {(byte) error.map(EtcdError::id).orElse(0).intValue()};
  }

  private static byte[] encode(long @Nullable [] ttls, @Nullable Throwable failure) {
    return ttls == null || failure != null ? NO_RESULT : LongArrayCodec.toBytes(ttls);
  }

  private static byte[] encode(@Nullable Long index, @Nullable Throwable failure) {
    return index == null || failure != null
        ? NO_RESULT
        : ByteBuffer.allocate(Long.BYTES).putLong(index).array();
  }

  private static void respond(StreamObserver<byte[]> observer, CompletableFuture<byte[]> future) {
    Futures.whenComplete(
        future,
        (bytes, failure) -> {
          if (failure != null) {
            observer.onError(Status.UNKNOWN.withCause(failure).asRuntimeException());
            return;
          }
          observer.onNext(bytes);
          observer.onCompleted();
        });
  }
}
