package io.tidemark.server.request;

import com.codahale.metrics.MetricRegistry;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.ResponseTooLargeException;
import io.tidemark.mvcc.model.RevisionException;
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

/** Runs reads: the barrier first when the read is linearizable, then a view on a read thread. */
public final class ReadHandler {
  /** Far longer than an entry with a change of users and roles takes to become readable. */
  private static final long CONSISTENT_AUTH_TIMEOUT_NANOS = 200_000_000;

  /** The threads for reads may hold an answer of this size each, beside what is being sent. */
  private static final long MAX_RESPONSE_BYTES = Runtime.getRuntime().maxMemory() / 32;

  private static final long MAX_OVERSIZE_RESPONSE_BYTES = Runtime.getRuntime().maxMemory() / 4;

  private final Replica replica;
  private final Authorizer authorizer;
  private final Executor scanExecutor;
  private final Executor oversizeExecutor;
  private final RangeDurationMetrics rangeMetrics;

  /**
   * @param scanExecutor the lane for long reads
   * @param oversizeExecutor a single thread for responses of which two may not fit into the heap
   */
  public ReadHandler(
      Replica replica,
      Authorizer authorizer,
      Executor scanExecutor,
      Executor oversizeExecutor,
      MetricRegistry metrics) {
    this.replica = replica;
    this.authorizer = authorizer;
    this.scanExecutor = scanExecutor;
    this.oversizeExecutor = oversizeExecutor;
    this.rangeMetrics = new RangeDurationMetrics(metrics);
  }

  /**
   * Answers the call with what {@code reader} makes of a view, if the caller has the right. Does
   * not block.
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

  /** Runs {@code action} on the lane once reads are fresh enough. Does not block. */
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

  /** Empty once this member's data is fresh enough, else why that couldn't be found out. */
  public CompletableFuture<Optional<EtcdError>> readBarrier() {
    return authorizer.readBarrier();
  }

  /**
   * A snapshot of the newest applied state that the caller may read, to be closed; null when he may
   * not, and the call is over then.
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
   * Either a snapshot that the caller may read, to be closed, or the reason why not.
   *
   * @param view null if there is a reason
   * @param rejection nothing to look at if there is a view
   */
  public record AuthorizedView(@Nullable ReadView view, EtcdError rejection) {}

  /** As {@link #openViewOrFail}, and leaves the call alone. */
  public AuthorizedView openAuthorizedView(
      RequiredPermission required, Metadata callHeaders, Attributes attributes) {
    long startNanos = System.nanoTime();
    do {
      AuthState before = authorizer.authState();
      ReadView view = replica.view();
      AuthorizationResult authorization =
          authorizer.authorize(callHeaders, attributes, required, LeaseReader.keyLookup(view));
      // Only then the caller's rights and the data are of one moment.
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

  /** The newest revision of this member. */
  public long revision() {
    return replica.status().appliedRevision();
  }

  /** The newest compact revision of this member. */
  public long compactRevision() {
    return replica.compactRevision();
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
    // A response that has to wait is dropped and read again: nothing would bound those kept.
    Executor executor = maxBytes == MAX_OVERSIZE_RESPONSE_BYTES ? oversizeExecutor : scanExecutor;
    Runnable retry =
        () -> submit(executor, responder, () -> readAndSend(required, responder, reader, maxBytes));
    if (response != null && responder.reserve(response.size(), retry)) {
      responder.sendAndClose(response);
    }
  }

  /** What the caller may read; null if he may not, and the call is over then. */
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
        rangeMetrics.recordFailure(System.nanoTime() - startNanos); // else it is read again
      }
      throw e;
    }
    long elapsedNanos = System.nanoTime() - startNanos;
    rangeMetrics.recordSuccess(elapsedNanos);
    responder.recordRead(elapsedNanos, response.size());
    responder.enterStage(CallStage.REPLY);
    return response;
  }

  /** Runs an action that may throw what reads throw, and reports it to the client. */
  public static void runOrFail(Responder responder, Runnable action) {
    if (responder.isDone()) {
      return;
    }
    try {
      action.run();
    } catch (RevisionException e) {
      responder.fail(KvReader.toEtcdError(e));
    } catch (OutOfMemoryError | ResponseTooLargeException e) {
      // Network buffers are bounded apart from the heap; one reply too many is no reason to stop.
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
