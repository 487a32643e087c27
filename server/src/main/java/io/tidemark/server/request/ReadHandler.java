package io.tidemark.server.request;

import com.codahale.metrics.MetricRegistry;
import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.common.metrics.BucketHistogram;
import io.tidemark.common.metrics.LabeledMetric;
import io.tidemark.member.store.LocalStore;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.request.PointReadBatcher.PointRead;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CallStage;
import io.tidemark.server.rpc.Responder;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Starts reads. A range takes these steps:
 *
 * <ol>
 *   <li>If it is linearizable, it waits here for the read barrier (ReadIndex). The reads that
 *       arrive during one iteration of an event loop share one barrier.
 *   <li>It gets a thread of {@link ReadExecutors}. Reads of a single key share one, through the
 *       {@link PointReadBatcher}.
 *   <li>{@link ViewAuthorizer} opens a view of the store, and checks its permissions.
 *   <li>Its {@link ReadCall} runs the {@link KvRead} on that view, and sends the response.
 *   <li>A large response goes out through a {@code MessageCursor}, which asks the {@link ReadCall}
 *       for each further part.
 * </ol>
 */
public final class ReadHandler {
  private final EventLoopBatcher<Supplier<@Nullable PendingRead>> readsWithBarrier =
      new EventLoopBatcher<>(this::dispatchAfterBarrier);
  private final EventLoopBatcher<Supplier<@Nullable PendingRead>> readsWithoutBarrier =
      new EventLoopBatcher<>(
          (eventLoop, held) -> dispatch(eventLoop, PointReadBatcher.takeOpen(held)));
  private final Authorizer authorizer;
  private final ViewAuthorizer viewAuthorizer;
  private final ReadCall.Resources resources;
  private final PointReadBatcher pointReads;

  /** A read that waits for its barrier, or for the end of its event loop's iteration. */
  sealed interface PendingRead permits PointRead, OtherRead {
    Responder responder();
  }

  private record OtherRead(Executor executor, Responder responder, Runnable action)
      implements PendingRead {}

  public ReadHandler(
      LocalStore store,
      Authorizer authorizer,
      Executor scanExecutor,
      Executor oversizeExecutor,
      MemoryBudget.Heap heap,
      MetricRegistry metrics) {
    LabeledMetric<BucketHistogram> seconds =
        LabeledMetric.getOrRegister(
            metrics,
            "etcd_server_range_duration_seconds",
            () -> BucketHistogram.exponential(0.0001, 2, 20),
            "success");
    this.authorizer = authorizer;
    this.viewAuthorizer = new ViewAuthorizer(store, authorizer);
    this.resources =
        new ReadCall.Resources(
            scanExecutor, oversizeExecutor, heap, seconds.labels("true"), seconds.labels("false"));
    this.pointReads = new PointReadBatcher(viewAuthorizer, resources);
  }

  /** Creates the state of a call's reads. A call has only one. */
  public ReadCall newCall(Responder responder) {
    return new ReadCall(resources, responder);
  }

  /**
   * Waits for a read barrier if one is needed, authorizes the call, runs {@code reader} against a
   * read view on {@code executor}, and sends its response. Does not block. {@code reader} may run
   * more than once; see {@link ReadOutcome}. If its response can be large, it should be a {@link
   * RepeatableRead}.
   */
  public void read(
      boolean linearizable,
      Executor executor,
      RequiredPermission required,
      Responder responder,
      Function<ReadView, ByteString> reader) {
    ReadCall call = newCall(responder);
    start(linearizable, executor, required, call, call.responding(reader));
  }

  /** Like {@link #read}, for a step that decides itself how its call goes on. */
  public void start(
      boolean linearizable,
      Executor executor,
      RequiredPermission required,
      ReadCall call,
      ReadCall.Step step) {
    ReadCall.Views views = viewAuthorizer.views(required, call.responder());
    afterReadBarrier(
        linearizable, executor, call.responder(), () -> call.run(executor, views, step));
  }

  /**
   * Like {@link #read}, for a point read: one that looks up a single key. It may run in one task
   * with other point reads, so all callers must pass the same executor.
   */
  public void readKey(
      boolean linearizable,
      Executor executor,
      RequiredPermission required,
      Responder responder,
      Function<ReadView, ByteString> reader) {
    add(
        needsBarrier(linearizable, responder),
        new PointRead(executor, responder, required, reader));
  }

  /**
   * Runs {@code action} on {@code executor}, after a read barrier if the read is linearizable or
   * the call's token requires one. Does not block.
   */
  public void afterReadBarrier(
      boolean linearizable, Executor executor, Responder responder, Runnable action) {
    if (needsBarrier(linearizable, responder)) {
      add(true, new OtherRead(executor, responder, action));
    } else {
      ReadCall.submit(executor, responder, action);
    }
  }

  /**
   * Authorizes the call and opens a view of the latest applied state.
   *
   * @return the view, which the caller must close, or null after a call of {@code onRejected}
   */
  public @Nullable ReadView openView(
      RequiredPermission required, Responder responder, Consumer<EtcdError> onRejected) {
    return viewAuthorizer.open(required, responder, onRejected);
  }

  /** Returns the largest response that an ordinary read thread may build. */
  public long maxResponseBytes() {
    return resources.heap().readBytes();
  }

  private boolean needsBarrier(boolean linearizable, Responder responder) {
    return linearizable || authorizer.needsReadBarrier(responder.headers());
  }

  private void add(boolean barrier, PendingRead read) {
    Responder responder = read.responder();
    if (barrier) {
      responder.enterStage(CallStage.BARRIER);
    }
    (barrier ? readsWithBarrier : readsWithoutBarrier)
        .add(CallAttributes.eventLoop(responder.attributes()), responder.scope().hold(read));
  }

  /** The barrier starts after all the reads have arrived, so it is valid for each of them. */
  private void dispatchAfterBarrier(
      Executor eventLoop, List<Supplier<@Nullable PendingRead>> held) {
    Futures.whenComplete(
        authorizer.readBarrier(held.size()),
        (failure, bug) -> {
          List<PendingRead> reads = PointReadBatcher.takeOpen(held);
          if (bug != null) {
            reads.forEach(read -> read.responder().failInternal(Futures.unwrap(bug)));
          } else if (failure.isPresent()) {
            reads.forEach(read -> read.responder().fail(failure.get()));
          } else {
            dispatch(eventLoop, reads);
          }
        });
  }

  private void dispatch(Executor eventLoop, List<PendingRead> reads) {
    List<PointRead> batch = new ArrayList<>(reads.size());
    for (PendingRead read : reads) {
      if (read instanceof PointRead point) {
        point.responder().enterStage(CallStage.THREAD);
        batch.add(point);
      } else if (read instanceof OtherRead other) {
        ReadCall.submit(other.executor, other.responder, other.action);
      }
    }
    pointReads.submit(eventLoop, batch);
  }
}
