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
  private static final long TOGETHER_NANOS = 200_000_000;

  /** The threads for reads may hold an answer of this size each, beside what is being sent. */
  private static final long SHARED_BYTES_MAX = Runtime.getRuntime().maxMemory() / 32;

  private static final long ALONE_BYTES_MAX = Runtime.getRuntime().maxMemory() / 4;

  private final Replica replica;
  private final Authorizer guard;
  private final Executor scans;
  private final Executor oversize;
  private final RangeDurationMetrics times;

  /**
   * @param scans the lane for long reads
   * @param oversize a single thread for responses of which two may not fit into the heap
   */
  public ReadHandler(
      Replica replica,
      Authorizer guard,
      Executor scans,
      Executor oversize,
      MetricRegistry metrics) {
    this.replica = replica;
    this.guard = guard;
    this.scans = scans;
    this.oversize = oversize;
    this.times = new RangeDurationMetrics(metrics);
  }

  /**
   * Answers the call with what {@code read} makes of a view, if the caller has the right. Does not
   * block.
   */
  public void answer(
      boolean linearizable,
      Executor lane,
      RequiredPermission right,
      Responder reply,
      Function<ReadView, CompositeMessage> read) {
    afterBarrier(linearizable, lane, reply, () -> withView(right, reply, read, SHARED_BYTES_MAX));
  }

  /** Runs {@code action} on the lane once reads are fresh enough. Does not block. */
  public void afterBarrier(boolean linearizable, Executor lane, Responder reply, Runnable action) {
    if (!linearizable && !guard.needsBarrier(reply.headers())) {
      submit(lane, reply, action);
      return;
    }
    reply.enter(CallStage.BARRIER);
    reply.faultOn(
        barrier()
            .thenAccept(
                failure ->
                    failure.ifPresentOrElse(reply::fail, () -> submit(lane, reply, action))));
  }

  /** Empty once this member's data is fresh enough, else why that couldn't be found out. */
  public CompletableFuture<Optional<EtcdError>> barrier() {
    return guard.barrier();
  }

  /**
   * A snapshot of the newest applied state that the caller may read, to be closed; null when he may
   * not, and the call is over then.
   */
  public @Nullable ReadView view(RequiredPermission right, Responder reply) {
    AuthorizedView permitted = permitted(right, reply.headers(), reply.attributes());
    if (permitted.view() == null) {
      reply.fail(permitted.reason());
    }
    return permitted.view();
  }

  /**
   * Either a snapshot that the caller may read, to be closed, or the reason why not.
   *
   * @param view null if there is a reason
   * @param reason nothing to look at if there is a view
   */
  public record AuthorizedView(@Nullable ReadView view, EtcdError reason) {}

  /** As {@link #view}, and leaves the call alone. */
  public AuthorizedView permitted(
      RequiredPermission right, Metadata callHeaders, Attributes attributes) {
    long began = System.nanoTime();
    do {
      AuthState before = guard.state();
      ReadView view = replica.view();
      AuthorizationResult admission =
          guard.admit(callHeaders, attributes, right, LeaseReader.keyLookup(view));
      // Only then the caller's rights and the data are of one moment.
      boolean together = admission.state() == before && view.applied().index() >= before.index();
      EtcdError refusal = admission.refusal();
      if (together && refusal == null) {
        return new AuthorizedView(view, EtcdError.PERMISSION_DENIED);
      }
      view.close();
      if (together && refusal != null) {
        return new AuthorizedView(null, refusal);
      }
      Thread.yield();
    } while (System.nanoTime() - began < TOGETHER_NANOS);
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

  private void withView(
      RequiredPermission right,
      Responder reply,
      Function<ReadView, CompositeMessage> read,
      long bytesMax) {
    CompositeMessage answer;
    try {
      answer = answer(right, reply, read, bytesMax);
    } catch (ResponseTooLargeException large) {
      if (bytesMax == ALONE_BYTES_MAX) {
        throw large;
      }
      submit(oversize, reply, () -> withView(right, reply, read, ALONE_BYTES_MAX));
      return;
    }
    // A response that has to wait is dropped and read again: nothing would bound those kept.
    Executor lane = bytesMax == ALONE_BYTES_MAX ? oversize : scans;
    Runnable again = () -> submit(lane, reply, () -> withView(right, reply, read, bytesMax));
    if (answer != null && reply.reserve(answer.size(), again)) {
      reply.send(answer);
    }
  }

  /** What the caller may read; null if he may not, and the call is over then. */
  private @Nullable CompositeMessage answer(
      RequiredPermission right,
      Responder reply,
      Function<ReadView, CompositeMessage> read,
      long bytesMax) {
    reply.enter(CallStage.READ);
    ReadView view = view(right, reply);
    if (view == null) {
      return null;
    }
    CompositeMessage answer;
    long began = System.nanoTime();
    try (view) {
      view.limitResponseBytes(bytesMax);
      answer = read.apply(view);
    } catch (RuntimeException | Error e) {
      if (!(e instanceof ResponseTooLargeException) || bytesMax == ALONE_BYTES_MAX) {
        times.failed(System.nanoTime() - began); // else it is read again
      }
      throw e;
    }
    long took = System.nanoTime() - began;
    times.done(took);
    reply.wasRead(took, answer.size());
    reply.enter(CallStage.REPLY);
    return answer;
  }

  /** Runs an action that may throw what reads throw, and reports it to the client. */
  public static void guarded(Responder reply, Runnable action) {
    if (reply.isOver()) {
      return;
    }
    try {
      action.run();
    } catch (RevisionException e) {
      reply.fail(KvReader.toEtcdError(e));
    } catch (OutOfMemoryError | ResponseTooLargeException e) {
      // Network buffers are bounded apart from the heap; one reply too many is no reason to stop.
      reply.fail(RpcStatus.RESPONSE_TOO_LARGE);
    } catch (RuntimeException e) {
      reply.fault(e);
    }
  }

  private static void submit(Executor lane, Responder reply, Runnable action) {
    reply.enter(CallStage.THREAD);
    try {
      lane.execute(() -> guarded(reply, action));
    } catch (RejectedExecutionException full) {
      reply.fail(EtcdError.TOO_MANY_REQUESTS);
    }
  }
}
