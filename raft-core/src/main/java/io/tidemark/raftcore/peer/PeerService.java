package io.tidemark.raftcore.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.peerpb.DescribeClusterRequest;
import io.tidemark.api.peerpb.DescribeClusterResponse;
import io.tidemark.api.peerpb.JoinRequest;
import io.tidemark.api.peerpb.JoinResponse;
import io.tidemark.api.peerpb.LeaseRenewRequest;
import io.tidemark.api.peerpb.LeaseRenewResponse;
import io.tidemark.api.peerpb.ReadIndexRequest;
import io.tidemark.api.peerpb.ReadIndexResponse;
import io.tidemark.api.peerpb.ValidateMemberChangeRequest;
import io.tidemark.api.peerpb.ValidateMemberChangeResponse;
import io.tidemark.common.concurrent.Futures;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;

/** The server side of the {@code Peer} and {@code Discovery} services of {@code peer.proto}. */
public final class PeerService {
  /**
   * The unqualified names of the methods that run directly on the event loop, because they are on
   * the write and read paths and never block.
   */
  public static final Set<String> INLINE_METHODS =
      Set.of(PeerRpcMethods.FORWARD, PeerRpcMethods.READ_INDEX);

  private PeerService() {}

  /** Returns whether a method belongs to the {@code Discovery} service. */
  public static boolean isDiscovery(MethodDescriptor<?, ?> method) {
    return PeerRpcMethods.DISCOVERY_SERVICE.equals(method.getServiceName());
  }

  /** Returns the {@code Peer} service of a Raft group, to be added to the peer port. */
  public static ServerServiceDefinition define(UUID group, PeerHandler handler) {
    PeerRpcMethods methods = new PeerRpcMethods(group);
    ServerServiceDefinition.Builder service = ServerServiceDefinition.builder(methods.service);
    leaderMethods(methods, handler).forEach(method -> service.addMethod(method.unary()));
    return service
        .addMethod(new BoundMethod<>(methods.hashKv, handler::hashKv).unary())
        .addMethod(new BoundMethod<>(methods.status, request -> handler.memberStats()).unary())
        .build();
  }

  /**
   * Returns the {@code Discovery} service, which any client may call, whether or not it is a
   * member.
   */
  public static ServerServiceDefinition defineDiscovery(
      Function<DescribeClusterRequest, CompletableFuture<DescribeClusterResponse>> describe,
      Function<JoinRequest, CompletableFuture<JoinResponse>> join) {
    return ServerServiceDefinition.builder(PeerRpcMethods.DISCOVERY_SERVICE)
        .addMethod(new BoundMethod<>(PeerRpcMethods.DESCRIBE_CLUSTER, describe).unary())
        .addMethod(new BoundMethod<>(PeerRpcMethods.JOIN, join).unary())
        .build();
  }

  /**
   * Pairs each of the {@link PeerRpcMethods#leaderMethods} with its handler. A handler that fails,
   * for example on a follower, returns an empty response instead of a gRPC error.
   */
  static List<BoundMethod<?, ?>> leaderMethods(PeerRpcMethods methods, PeerHandler handler) {
    return List.of(
        new BoundMethod<>(
            methods.forward,
            request -> handler.forward(request.getEntry()).thenApply(SubmitResult::toProto)),
        new BoundMethod<>(methods.readIndex, request -> readIndex(handler, request)),
        new BoundMethod<>(methods.leaseRenew, request -> leaseRenew(handler, request)),
        new BoundMethod<>(
            methods.validateMemberChange, request -> validateMemberChange(handler, request)));
  }

  private static CompletableFuture<ReadIndexResponse> readIndex(
      PeerHandler handler, ReadIndexRequest request) {
    return handler
        .readIndex(request)
        .thenApply(index -> ReadIndexResponse.newBuilder().setIndex(index).build())
        .exceptionally(failure -> ReadIndexResponse.getDefaultInstance());
  }

  private static CompletableFuture<LeaseRenewResponse> leaseRenew(
      PeerHandler handler, LeaseRenewRequest request) {
    return handler
        .keepAlive(IntStream.range(0, request.getIdsCount()).mapToLong(request::getIds).toArray())
        .thenApply(
            ttls -> {
              LeaseRenewResponse.Builder response = LeaseRenewResponse.newBuilder();
              Arrays.stream(ttls).forEach(response::addTtls);
              return response.build();
            })
        .exceptionally(failure -> LeaseRenewResponse.getDefaultInstance());
  }

  private static CompletableFuture<ValidateMemberChangeResponse> validateMemberChange(
      PeerHandler handler, ValidateMemberChangeRequest request) {
    return handler
        .validateMemberChange(request.getEntry())
        .thenApply(error -> error.map(EtcdError::id).orElse(0))
        .thenApply(id -> ValidateMemberChangeResponse.newBuilder().setErrorId(id).build())
        .exceptionally(failure -> ValidateMemberChangeResponse.getDefaultInstance());
  }

  /** A method and its handler. */
  record BoundMethod<Q extends Message, R extends Message>(
      MethodDescriptor<Q, R> descriptor, Function<Q, CompletableFuture<R>> handler) {

    ServerMethodDefinition<Q, R> unary() {
      return ServerMethodDefinition.create(descriptor, ServerCalls.asyncUnaryCall(this::respond));
    }

    /**
     * Parses and handles a serialized request from a {@link ReverseStreamDialer} stream, and
     * returns the serialized response.
     */
    CompletableFuture<ByteString> serve(ByteString request) {
      return handler
          .apply(ProtoMarshaller.parse(descriptor.getRequestMarshaller(), request))
          .handle(
              (response, failure) -> failure == null ? response.toByteString() : ByteString.EMPTY);
    }

    private void respond(Q request, StreamObserver<R> observer) {
      Futures.whenComplete(
          handler.apply(request),
          (response, failure) -> {
            if (failure != null) {
              observer.onError(Status.UNKNOWN.withCause(failure).asRuntimeException());
              return;
            }
            observer.onNext(response);
            observer.onCompleted();
          });
    }
  }
}
