package io.tidemark.server.rpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.common.flow.ClientAccount.Usage;
import io.tidemark.common.flow.ClientRegistry;
import io.tidemark.common.flow.Limit;
import io.tidemark.server.testing.FakeServerCall;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Takes one call through its states, and checks what its client and its observers see. */
@Timeout(30)
final class ResponderTest {
  private static final ByteString SMALL = ByteString.copyFromUtf8("small");
  private static final ByteString LARGE = ByteString.copyFrom(new byte[100_000]);

  private record Audit(Status.Code code, @Nullable String user, boolean beforeResponse) {}

  private final ScheduledExecutorService loop = Executors.newSingleThreadScheduledExecutor();
  private final List<Audit> audits = new CopyOnWriteArrayList<>();
  private final List<String> trace = new CopyOnWriteArrayList<>();
  private final FakeServerCall call;
  private final Responder responder;

  ResponderTest() {
    CallInterceptors plain =
        CallInterceptors.unobserved(
            ReadinessGate.alreadyOpen(), CallFilter.ALLOW_ALL, CallClassifier.BY_CONNECTION);
    CallInterceptors observed =
        new CallInterceptors(
            plain.readiness(),
            plain.filter(),
            plain.classifier(),
            plain.grpcMetrics(),
            plain.slowCallLogger(),
            (_, _) -> new RecordingTrace(),
            (audited, status, _) -> audit(audited, status));
    CompletableFuture<Responder> handled = new CompletableFuture<>();
    MethodRegistry methods =
        new MethodRegistry(1024, 1024, new ClientRegistry(), observed)
            .add(KVGrpc.getPutMethod(), (_, started) -> handled.complete(started));
    var put = Objects.requireNonNull(methods.find(KVGrpc.getPutMethod().getFullMethodName()));
    call = FakeServerCall.start(put, new Metadata(), PutRequest.getDefaultInstance(), loop, null);
    responder = handled.join();
  }

  private void audit(CallAuditor.Call audited, Status status) {
    boolean beforeResponse = call.messages.isEmpty() && !call.closed.isDone();
    audits.add(new Audit(status.getCode(), audited.user(), beforeResponse));
  }

  private final class RecordingTrace implements CallTracer.Trace {
    @Override
    public void addStage(CallStage stage, long startNanos, long endNanos) {
      trace.add(stage.toString());
    }

    @Override
    public void end(Status status, long endNanos) {
      trace.add(status.getCode().name());
    }
  }

  @AfterEach
  void stopLoop() {
    loop.shutdownNow();
  }

  @Test
  void theFirstCompletionWinsAndIsObservedOnce() {
    long sentBefore = responder.flow().client().get(Usage.SENT_BYTES);
    responder.recordUser("alice");
    responder.recordUser("");
    responder.enterStage(CallStage.READ);
    responder.sendAndClose(SMALL);
    responder.fail(EtcdError.TIMEOUT);
    responder.sendAndClose(SMALL);
    assertFalse(responder.isDone());
    call.listener.onComplete();

    assertTrue(responder.isDone());
    assertEquals(List.of(SMALL), List.copyOf(call.messages));
    assertEquals(Status.OK, call.closed.join());
    assertEquals(List.of(new Audit(Status.Code.OK, "alice", true)), audits);
    assertEquals(List.of("handling", "read", "OK"), trace);
    assertEquals(sentBefore + SMALL.size(), responder.flow().client().get(Usage.SENT_BYTES));
  }

  @Test
  void anErrorIsAuditedBeforeItIsSent() {
    responder.fail(EtcdError.COMPACTED);
    responder.sendAndClose(SMALL);

    assertEquals(List.of(), List.copyOf(call.messages));
    assertEquals(EtcdError.COMPACTED.message(), call.closed.join().getDescription());
    assertEquals(List.of(new Audit(Status.Code.OUT_OF_RANGE, null, true)), audits);
  }

  @Test
  void aCancelledCallSendsNothing() {
    call.listener.onCancel();
    responder.onApplied(SMALL);
    responder.sendAndClose(SMALL);
    responder.fail(EtcdError.TIMEOUT);

    assertTrue(responder.isDone());
    assertEquals(List.of(), List.copyOf(call.messages));
    assertFalse(call.closed.isDone());
    assertEquals(List.of(new Audit(Status.Code.CANCELLED, null, true)), audits);
    assertEquals(List.of("handling", "CANCELLED"), trace);
  }

  /** The error comes before, during or after the response, for 0, 1 or 2 steps. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void noErrorDeniesAnAppliedWrite(int steps) throws Exception {
    responder.onApplied(SMALL);
    CompletableFuture<Boolean> sent = new CompletableFuture<>();
    if (steps >= 1) {
      responder.sendInParts(LARGE, LARGE.size(), null, () -> sent.complete(true));
      assertEquals(LARGE, call.messages.take());
    }
    if (steps == 2) {
      call.signalReady();
      sent.join();
    }
    assertEquals(steps != 1, responder.isReady());
    responder.fail(EtcdError.TOO_MANY_REQUESTS);

    assertEquals(EtcdError.TIMEOUT.message(), call.closed.join().getDescription());
    assertEquals(List.of(new Audit(Status.Code.OK, null, true)), audits);
  }

  @Test
  void anAppliedWriteMayReportThatItsResponseIsTooLarge() {
    responder.onApplied(SMALL);
    responder.reject(Limit.RESPONSE_SIZE, RpcStatus.RESPONSE_TOO_LARGE);

    assertEquals(RpcStatus.RESPONSE_TOO_LARGE, call.closed.join());
  }

  @Test
  void aLargeResponseExcludesOthersAndIsNotTimed() throws Exception {
    responder.sendAndClose(LARGE);
    responder.sendAndClose(SMALL);
    assertEquals(List.of("handling", "OK"), trace);
    assertEquals(LARGE, call.messages.take());
    assertFalse(call.closed.isDone());
    call.signalReady();

    assertEquals(Status.OK, call.closed.join());
    assertEquals(List.of(), List.copyOf(call.messages));
    assertEquals(List.of(new Audit(Status.Code.OK, null, true)), audits);
  }

  /** A transport may end the call while the responder is still inside a method that sends. */
  @Test
  void theEndIsFinal() {
    for (CallState next :
        List.of(
            CallState.ENDED.afterApply(),
            CallState.ENDED.afterHeaders(),
            CallState.ENDED.afterFirstPart(),
            CallState.ENDED.afterLastPart(),
            CallState.ENDED.afterStatus())) {
      assertEquals(CallState.ENDED, next);
    }
  }
}
