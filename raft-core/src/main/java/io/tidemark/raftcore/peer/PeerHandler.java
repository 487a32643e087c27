package io.tidemark.raftcore.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.concurrent.Futures;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** A unary method of the peer port and the function that serves it on a gRPC thread. */
public record PeerHandler<Q extends Message, R extends Message>(
    MethodDescriptor<Q, R> descriptor, Function<Q, CompletableFuture<R>> function) {

  /** Returns the method for a gRPC service. A failed future ends the call with UNKNOWN. */
  public ServerMethodDefinition<Q, R> unary() {
    return ServerMethodDefinition.create(descriptor, ServerCalls.asyncUnaryCall(this::respond));
  }

  /** Serves a serialized request from a {@link ReverseStreamDialer} stream. */
  CompletableFuture<ByteString> serve(ByteString request) {
    return function
        .apply(ProtoMarshaller.parse(descriptor.getRequestMarshaller(), request))
        .handle(
            (response, failure) -> failure == null ? response.toByteString() : ByteString.EMPTY);
  }

  private void respond(Q request, StreamObserver<R> observer) {
    CallScope scope = new CallScope();
    ((ServerCallStreamObserver<R>) observer).setOnCancelHandler(scope::close);
    Futures.whenComplete(
        scope.bind(function.apply(request)),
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
