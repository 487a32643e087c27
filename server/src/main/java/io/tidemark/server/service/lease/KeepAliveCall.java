package io.tidemark.server.service.lease;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveRequest;
import io.tidemark.api.etcdserverpb.LeaseKeepAliveResponse;
import io.tidemark.common.concurrent.CallScope;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.flow.ClientAccount;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.Limit;
import io.tidemark.member.lease.LeaseResult;
import io.tidemark.server.flow.Charge;
import io.tidemark.server.request.StreamTerminator;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RawRequest;
import io.tidemark.server.rpc.RpcStatus;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * One LeaseKeepAlive stream. Each request is passed to the replica immediately, so that pipelined
 * renewals share a request to the leader, and responses are sent in request order. After the client
 * half-closes, the call ends with the last response.
 *
 * <p>At most {@value #MAX_PENDING_RENEWALS} renewals are pending, and only one while the client's
 * streams together have {@value #MAX_PENDING_PER_CLIENT} or the member has a backlog, so that open
 * streams do not fill the queues that all renewals share. At either limit, the call stops reading
 * requests (backpressure). Confined to the connection's event loop.
 */
final class KeepAliveCall extends ServerCall.Listener<RawRequest>
    implements StreamTerminator.TerminableStream {

  private static final int MAX_PENDING_RENEWALS = 1024;
  static final int MAX_PENDING_PER_CLIENT = 8192;

  /** The heap of a pending renewal, with its futures. */
  private static final long RENEWAL_BYTES = 512;

  private final ServerCall<RawRequest, ByteString> call;
  private final MethodRegistry methodRegistry;
  private final AuthorizingLeaseRenewer renewer;

  private final ScheduledExecutorService eventLoop;
  private final Consumer<KeepAliveCall> onClose;
  private final Charge pendingBytes;
  private final CallScope scope = new CallScope();
  private final Deque<PendingRenewal> pending = new ArrayDeque<>();
  private final AtomicBoolean flushScheduled = new AtomicBoolean();

  /** Replaced when the call starts. */
  private ClientAccount client;

  /** The responses that may still be queued in the transport. */
  private int unsent;

  private boolean requestsPaused;
  private boolean halfClosed;
  private boolean hasReceived;
  private boolean stopping;
  private boolean closed;

  KeepAliveCall(
      ServerCall<RawRequest, ByteString> call,
      MethodRegistry methodRegistry,
      AuthorizingLeaseRenewer renewer,
      Consumer<KeepAliveCall> onClose) {
    this.call = call;
    this.methodRegistry = methodRegistry;
    this.renewer = renewer;
    this.eventLoop = CallAttributes.eventLoop(call.getAttributes());
    this.onClose = onClose;
    this.pendingBytes = CallAttributes.memory(call.getAttributes()).newCharge();
    this.client = CallAttributes.connectionAccount(call.getAttributes());
  }

  void start(Metadata headers) {
    try {
      client = methodRegistry.classify(headers, call.getAttributes()).client();
    } catch (MethodRegistry.InvalidMessageException e) {
      end(e.status());
      return;
    }
    call.setOnReadyThreshold(1);
    call.sendHeaders(new Metadata());
    call.request(1);
  }

  @Override
  public void onMessage(RawRequest message) {
    if (closed) {
      return;
    }
    hasReceived = true;
    client.add(Usage.REQUESTS, 1);
    client.add(Usage.RECEIVED_BYTES, message.bytes().size());
    try {
      long id =
          methodRegistry
              .parse(message, LeaseKeepAliveRequest.getDefaultInstance(), call.getAttributes())
              .getID();
      pending.add(renew(id, pending.isEmpty()));
    } catch (MethodRegistry.InvalidMessageException e) {
      end(e.status());
      return;
    }
    requestNextMessage();
  }

  private PendingRenewal renew(long id, boolean lastAttempt) {
    // Read the revision before the renewal, so that the response proves that the lease was alive
    // at that revision.
    long revision = renewer.context().store().revision();
    CompletableFuture<LeaseResult> result = renewer.renew(id, client, scope);
    Futures.logFailure(result.thenRun(this::onRenewalDone));
    return new PendingRenewal(id, revision, result, System.nanoTime(), lastAttempt);
  }

  /**
   * Renews the leases whose responses have waited behind another, since a TTL counts from those.
   */
  private void renewLate() {
    for (int i = pending.size(); i > 0; i--) {
      PendingRenewal renewal = pending.remove();
      pending.add(renewal.isLate() ? renew(renewal.id, true) : renewal);
    }
  }

  @Override
  public void onReady() {
    flushResponses();
  }

  @Override
  public void onHalfClose() {
    halfClosed = true;
    flushResponses();
  }

  @Override
  public void onCancel() {
    cleanUp();
  }

  @Override
  public void onComplete() {
    cleanUp();
  }

  @Override
  public void terminate(Status status) {
    CallAttributes.execute(eventLoop, () -> end(status));
  }

  /**
   * Ends the call with "server stopped" once it has responded to its requests, and at least one: a
   * client that opens a stream for a single renewal does not retry that error. May be called from
   * any thread.
   */
  void stop() {
    CallAttributes.execute(
        eventLoop,
        () -> {
          stopping = true;
          flushResponses();
        });
  }

  /** Schedules sending the completed responses on the event loop. May be called from any thread. */
  private void onRenewalDone() {

    if (flushScheduled.compareAndSet(false, true)) {
      CallAttributes.execute(
          eventLoop,
          () -> {
            flushScheduled.set(false);
            flushResponses();
          });
    }
  }

  private void flushResponses() {
    if (call.isReady()) {
      unsent = 0;
    }
    for (PendingRenewal head = pending.peek();
        !closed && head != null && head.result.isDone();
        head = pending.peek()) {
      if (head.isLate()) {
        renewLate();
        continue;
      }
      pending.remove();
      unsent++;
      switch (head.result.join()) {
        case LeaseResult.Ttl(long millis) -> respond(head, millis);
        case LeaseResult.Failed(EtcdError error) -> fail(head, error);
      }
    }
    if (closed) {
      return;
    }
    if (halfClosed && pending.isEmpty()) {
      end(Status.OK);
    } else if (stopping && hasReceived && pending.isEmpty()) {
      end(RpcStatus.of(EtcdError.STOPPED));
    } else if (requestsPaused) {
      requestNextMessage();
    } else {
      chargePending();
    }
  }

  private void requestNextMessage() {
    int limit =
        client.get(Usage.PENDING_RENEWALS) < MAX_PENDING_PER_CLIENT
                && !renewer.keepAlives().isBacklogged()
            ? MAX_PENDING_RENEWALS
            : 1;
    chargePending();
    requestsPaused = stopping || pending.size() + unsent >= limit;
    if (!requestsPaused) {
      call.request(1);
    }
  }

  /** The flat charge of the call covers one renewal. */
  private void chargePending() {
    pendingBytes.set(Math.max(0, pending.size() + unsent - 1) * RENEWAL_BYTES);
  }

  private void end(Status status) {
    if (!closed) {
      cleanUp();
      call.close(status, new Metadata());
    }
  }

  private void cleanUp() {
    closed = true;
    scope.close();
    pendingBytes.release();
    pending.clear();
    onClose.accept(this);
  }

  private record PendingRenewal(
      long id,
      long revision,
      CompletableFuture<LeaseResult> result,
      long startNanos,
      boolean lastAttempt) {
    boolean isLate() {
      return !lastAttempt
          && result.getNow(null) instanceof LeaseResult.Ttl
          && LeaseService.isLate(startNanos);
    }
  }

  private void respond(PendingRenewal renewal, long ttlMillis) {
    ByteString response =
        LeaseKeepAliveResponse.newBuilder()
            .setHeader(renewer.context().header(renewal.revision))
            .setID(renewal.id)
            .setTTL(ttlMillis / 1000)
            .build()
            .toByteString();

    call.sendMessage(response);
    client.add(Usage.SENT_BYTES, response.size());
  }

  private void fail(PendingRenewal renewal, EtcdError error) {
    if (error == EtcdError.TOO_MANY_REQUESTS) {
      client.recordRejection(Limit.PENDING_WORK);
    }
    methodRegistry.audit(
        call,
        renewer.credentials(),
        LeaseKeepAliveRequest.newBuilder().setID(renewal.id).build(),
        error);
    end(RpcStatus.of(error));
  }
}
