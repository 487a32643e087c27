package io.tidemark.server.request;

import com.codahale.metrics.MetricRegistry;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.ResponseTooLargeException;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.raftcore.apply.LocalStore;
import io.tidemark.server.rpc.CallStage;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.Responder;
import io.tidemark.server.rpc.RpcStatus;
import io.tidemark.statemachine.auth.AuthState;
import io.tidemark.statemachine.lease.LeaseReader;
import io.tidemark.statemachine.read.KvReader;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Executes reads. A linearizable read first waits for the read barrier (ReadIndex); every read then
 * runs against a snapshot of the store ({@link ReadView}) on a thread of {@link ReadExecutors}.
 */
public final class ReadHandler {
  /**
   * How long a read retries to get a store snapshot and permissions from the same applied state.
   * They differ only briefly, while a change to users or roles is being applied.
   */
  private static final long CONSISTENT_AUTH_TIMEOUT_NANOS = 200_000_000;

  /**
   * The largest response that an ordinary read thread may build. A read that exceeds it is repeated
   * on the single thread for oversize responses, to bound heap usage.
   */
  private static final long MAX_RESPONSE_BYTES = Runtime.getRuntime().maxMemory() / 32;

  private static final long MAX_OVERSIZE_RESPONSE_BYTES = Runtime.getRuntime().maxMemory() / 4;

  private final LocalStore store;
  private final Authorizer authorizer;
  private final Executor scanExecutor;
  private final Executor oversizeExecutor;
  private final RangeDurationMetrics rangeMetrics;

  /**
   * Creates the handler.
   *
   * @param scanExecutor the executor for long reads
   * @param oversizeExecutor a single thread for responses so large that two may not fit in the heap
   */
  public ReadHandler(
      LocalStore store,
      Authorizer authorizer,
      Executor scanExecutor,
      Executor oversizeExecutor,
      MetricRegistry metrics) {
    this.store = store;
    this.authorizer = authorizer;
    this.scanExecutor = scanExecutor;
    this.oversizeExecutor = oversizeExecutor;
    this.rangeMetrics = new RangeDurationMetrics(metrics);
  }

  /**
   * Waits for a read barrier if one is needed, authorizes the call, runs {@code reader} against a
   * read view on {@code executor}, and sends the result. Does not block. {@code reader} runs again
   * on a new view, possibly on another executor, if its response is too large for this executor or
   * is dropped under backpressure.
   */
  public void read(
      boolean linearizable,
      Executor executor,
      RequiredPermission required,
      Responder responder,
      Function<ReadView, CompositeMessage> reader) {
    afterReadBarrier(
        linearizable,
        executor,
        responder,
        () -> readAndSend(required, responder, reader, MAX_RESPONSE_BYTES));
  }

  /**
   * Runs {@code action} on {@code executor}, after a read barrier if the read is linearizable or
   * the call's token requires one. Does not block.
   */
  public void afterReadBarrier(
      boolean linearizable, Executor executor, Responder responder, Runnable action) {
    if (!linearizable && !authorizer.needsReadBarrier(responder.headers())) {
      submit(executor, responder, action);
      return;
    }
    responder.enterStage(CallStage.BARRIER);
    responder.failOnException(
        readBarrier()
            .thenAccept(
                failure ->
                    failure.ifPresentOrElse(
                        responder::fail, () -> submit(executor, responder, action))));
  }

  /** Starts a read barrier; see {@link Authorizer#readBarrier}. */
  public CompletableFuture<Optional<EtcdError>> readBarrier() {
    return authorizer.readBarrier();
  }

  /**
   * Authorizes the call and opens a view of the latest applied state.
   *
   * @return the view, which the caller must close, or null if the call was rejected and has been
   *     failed
   */
  public @Nullable ReadView openViewOrFail(RequiredPermission required, Responder responder) {
    AuthorizedView authorized =
        openAuthorizedView(required, responder.headers(), responder.attributes());
    if (authorized.view() == null) {
      responder.fail(authorized.rejection());
    }
    return authorized.view();
  }

  /**
   * Either an authorized read view or the reason for the rejection.
   *
   * @param view the view, which the caller must close, or null if the call was rejected
   * @param rejection the error to report; meaningless if {@code view} is not null
   */
  public record AuthorizedView(@Nullable ReadView view, EtcdError rejection) {}

  /** Like {@link #openViewOrFail}, but returns the rejection instead of failing the call. */
  public AuthorizedView openAuthorizedView(
      RequiredPermission required, Metadata callHeaders, Attributes attributes) {
    long startNanos = System.nanoTime();
    do {
      AuthState before = authorizer.authState();
      ReadView view = store.view();
      AuthorizationResult authorization =
          authorizer.authorize(callHeaders, attributes, required, LeaseReader.keyLookup(view));
      // The permissions and the data must come from the same applied state; otherwise retry.
      boolean consistent =
          authorization.state() == before && view.applied().index() >= before.index();
      EtcdError rejection = authorization.rejection();
      if (consistent && rejection == null) {
        return new AuthorizedView(view, EtcdError.PERMISSION_DENIED);
      }
      view.close();
      if (consistent && rejection != null) {
        return new AuthorizedView(null, rejection);
      }
      Thread.yield();
    } while (System.nanoTime() - startNanos < CONSISTENT_AUTH_TIMEOUT_NANOS);
    return new AuthorizedView(null, EtcdError.AUTH_OLD_REVISION);
  }

  /** Returns this member's latest applied revision. */
  public long revision() {
    return store.revision();
  }

  /** Returns this member's compact revision. */
  public long compactRevision() {
    return store.compactRevision();
  }

  private void readAndSend(
      RequiredPermission required,
      Responder responder,
      Function<ReadView, CompositeMessage> reader,
      long maxBytes) {
    CompositeMessage response;
    try {
      response = read(required, responder, reader, maxBytes);
    } catch (ResponseTooLargeException tooLarge) {
      if (maxBytes == MAX_OVERSIZE_RESPONSE_BYTES) {
        throw tooLarge;
      }
      submit(
          oversizeExecutor,
          responder,
          () -> readAndSend(required, responder, reader, MAX_OVERSIZE_RESPONSE_BYTES));
      return;
    }
    // If the network buffers are full, drop the response and repeat the read once they have
    // capacity. Keeping every waiting response would take unbounded memory.
    Executor executor = maxBytes == MAX_OVERSIZE_RESPONSE_BYTES ? oversizeExecutor : scanExecutor;
    Runnable retry =
        () -> submit(executor, responder, () -> readAndSend(required, responder, reader, maxBytes));
    if (response != null && responder.reserve(response.size(), retry)) {
      responder.sendAndClose(response);
    }
  }

  /** Returns the response, or null if the call was not authorized and has been failed. */
  private @Nullable CompositeMessage read(
      RequiredPermission required,
      Responder responder,
      Function<ReadView, CompositeMessage> reader,
      long maxBytes) {
    responder.enterStage(CallStage.READ);
    ReadView view = openViewOrFail(required, responder);
    if (view == null) {
      return null;
    }
    CompositeMessage response;
    long startNanos = System.nanoTime();
    try (view) {
      view.limitResponseBytes(maxBytes);
      response = reader.apply(view);
    } catch (RuntimeException | Error e) {
      if (!(e instanceof ResponseTooLargeException) || maxBytes == MAX_OVERSIZE_RESPONSE_BYTES) {
        rangeMetrics.recordFailure(
            System.nanoTime() - startNanos); // only if it will not be retried
      }
      throw e;
    }
    long elapsedNanos = System.nanoTime() - startNanos;
    rangeMetrics.recordSuccess(elapsedNanos);
    responder.recordRead(elapsedNanos, response.size());
    responder.enterStage(CallStage.REPLY);
    return response;
  }

  /**
   * Runs a read and maps its exceptions to gRPC errors. Does nothing if the call has already ended.
   */
  public static void runOrFail(Responder responder, Runnable action) {
    if (responder.isDone()) {
      return;
    }
    try {
      action.run();
    } catch (RevisionException e) {
      responder.fail(KvReader.toEtcdError(e));
    } catch (OutOfMemoryError | ResponseTooLargeException e) {
      // Network buffers have their own limit, separate from the heap. A response that does not fit
      // fails only this call, not the member.
      responder.fail(RpcStatus.RESPONSE_TOO_LARGE);
    } catch (RuntimeException e) {
      responder.failInternal(e);
    }
  }

  private static void submit(Executor executor, Responder responder, Runnable action) {
    responder.enterStage(CallStage.THREAD);
    try {
      executor.execute(() -> runOrFail(responder, action));
    } catch (RejectedExecutionException full) {
      responder.fail(EtcdError.TOO_MANY_REQUESTS);
    }
  }
}
