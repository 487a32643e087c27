package io.tidemark.it.security.rpc;

import com.google.common.util.concurrent.MoreExecutors;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Sends one request and collects its responses. Unlike a blocking stub, it leaves no unread
 * response buffered in the client.
 */
final class SingleRequestCall<RespT> extends ClientCall.Listener<RespT> {
  private final ClientCall<?, RespT> call;
  private final boolean firstOnly;
  private final List<RespT> responses = new ArrayList<>();
  private final CompletableFuture<Status> closed = new CompletableFuture<>();

  private SingleRequestCall(ClientCall<?, RespT> call, boolean firstOnly) {
    this.call = call;
    this.firstOnly = firstOnly;
  }

  /**
   * Blocks until the call completes and returns all responses.
   *
   * @throws io.grpc.StatusRuntimeException if the call fails
   */
  static <ReqT, RespT> List<RespT> allResponses(
      Channel channel, MethodDescriptor<ReqT, RespT> method, ReqT request) {
    return execute(channel, method, request, false);
  }

  /** Returns the first response of a streaming call and cancels the call. */
  static <ReqT, RespT> RespT firstResponse(
      Channel channel, MethodDescriptor<ReqT, RespT> method, ReqT request) {
    return execute(channel, method, request, true).get(0);
  }

  private static <ReqT, RespT> List<RespT> execute(
      Channel channel, MethodDescriptor<ReqT, RespT> method, ReqT request, boolean firstOnly) {
    ClientCall<ReqT, RespT> call =
        channel.newCall(
            method,
            CallOptions.DEFAULT
                .withExecutor(MoreExecutors.directExecutor())
                .withDeadlineAfter(60, TimeUnit.SECONDS));
    SingleRequestCall<RespT> listener = new SingleRequestCall<>(call, firstOnly);
    call.start(listener, new Metadata());
    call.sendMessage(request);
    call.halfClose();
    // Last, because onMessage may cancel the call, and halfClose fails on a cancelled call.
    call.request(firstOnly ? 1 : Integer.MAX_VALUE);
    Status status = listener.closed.join();
    if (!status.isOk()) {
      throw status.asRuntimeException();
    }
    return listener.responses;
  }

  @Override
  public void onMessage(RespT response) {
    responses.add(response);
    if (firstOnly) {
      closed.complete(Status.OK);
      call.cancel("first response received", null);
    }
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    closed.complete(status);
  }
}
