package io.tidemark.server.request;

import com.codahale.metrics.MetricRegistry;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.flow.FairExecutor;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Limit;
import io.tidemark.common.flow.Priority;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.common.metrics.BucketHistogram;
import io.tidemark.common.metrics.LabeledMetric;
import io.tidemark.member.store.LocalStore;
import io.tidemark.mvcc.PinnedView;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.LongReadException;
import io.tidemark.mvcc.model.ResponseTooLargeException;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.server.flow.Charge;
import io.tidemark.server.flow.ConnectionMemory;
import io.tidemark.server.flow.MessageCursor;
import io.tidemark.server.flow.ResponseCache;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CallStage;
import io.tidemark.server.rpc.Responder;
import io.tidemark.server.rpc.RpcStatus;
import io.tidemark.statemachine.auth.AuthState;
import io.tidemark.statemachine.kv.RangeEvaluator;
import io.tidemark.statemachine.lease.LeaseReader;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Executes reads. A linearizable read first waits for the read barrier (ReadIndex); every read then
 * runs against a snapshot of the store ({@link ReadView}) on a thread of {@link ReadExecutors}.
 *
 * <p>The reads that arrive during one iteration of an event loop share one barrier. Those of a
 * single key also share one task, one view and one flush, each of which costs more than such a
 * read. No lock or thread that event loops share is therefore used once per key.
 */
public final class ReadHandler {
  /**
   * How long a read retries to get a store snapshot and permissions from the same applied state.
   * They differ only briefly, while a change to users or roles is being applied.
   */
  private static final long CONSISTENT_AUTH_TIMEOUT_NANOS = 200_000_000;

  /**
   * How long one thread works on a batch of point reads. If they take longer, as they do when they
   * wait for the disk, the remaining ones are submitted separately, so that they run in parallel.
   */
  static final long MAX_BATCH_NANOS = 1_000_000;

  /**
   * A flow with more point reads in one event loop iteration gets a task of its own, which is
   * queued and charged as that flow's.
   */
  private static final int MAX_SHARED_READS_PER_FLOW = 16;

  /**
   * The tasks that flows share are served in FIFO order. While this many are queued, each flow gets
   * its own task, so that a backlog waits in the fair order.
   */
  static final int MAX_QUEUED_SHARED_TASKS = 64;

  /**
   * A batch stays queued when its calls are cancelled. While batches hold this many reads, further
   * ones get a task each, which does not.
   */
  private static final int MAX_BATCHED_READS = 8192;

  /**
   * A larger response is charged or cached at once, and does not wait for the rest of its batch.
   */
  private static final int MAX_BATCHED_RESPONSE_BYTES = 8 * 1024;

  private final AtomicInteger batchedReads = new AtomicInteger();
  private final AtomicInteger queuedSharedTasks = new AtomicInteger();
  private final EventLoopBatcher<Supplier<@Nullable PendingRead>> readsWithBarrier =
      new EventLoopBatcher<>(this::dispatchAfterBarrier);
  private final EventLoopBatcher<Supplier<@Nullable PendingRead>> readsWithoutBarrier =
      new EventLoopBatcher<>((eventLoop, held) -> dispatch(eventLoop, takeOpen(held)));
  private final LocalStore store;
  private final Authorizer authorizer;
  private final Executor scanExecutor;
  private final Executor oversizeExecutor;

  /**
   * The largest response that an ordinary read thread may build. A read that exceeds it is repeated
   * on the single thread for oversize responses, to bound heap usage.
   */
  private final long maxResponseBytes;

  private final long maxOversizeBytes;
  private final BucketHistogram successSeconds;
  private final BucketHistogram failureSeconds;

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
      MemoryBudget.Heap heap,
      MetricRegistry metrics) {
    this.maxResponseBytes = heap.readBytes();
    this.maxOversizeBytes = heap.largestReadBytes();
    this.store = store;
    this.authorizer = authorizer;
    this.scanExecutor = scanExecutor;
    this.oversizeExecutor = oversizeExecutor;
    LabeledMetric<BucketHistogram> seconds =
        LabeledMetric.getOrRegister(
            metrics,
            "etcd_server_range_duration_seconds",
            () -> BucketHistogram.exponential(0.0001, 2, 20),
            "success");
    this.successSeconds = seconds.labels("true");
    this.failureSeconds = seconds.labels("false");
  }

  /**
   * Waits for a read barrier if one is needed, authorizes the call, runs {@code reader} against a
   * read view on {@code executor}, and sends the result. Does not block. {@code reader} runs again
   * on a new view, possibly on another executor, if its response is too large for this executor. It
   * returns null if it responds to the call in another way. If its response can be large, it should
   * be a {@link RepeatableRead}.
   */
  public void read(
      boolean linearizable,
      Executor executor,
      RequiredPermission required,
      Responder responder,
      Function<ReadView, @Nullable ByteString> reader) {
    afterReadBarrier(
        linearizable,
        executor,
        responder,
        () ->
            readAndSend(
                () -> openViewOrFail(required, responder), responder, reader, maxResponseBytes));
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
      Function<ReadView, @Nullable ByteString> reader) {
    PointRead read = new PointRead(executor, responder, required, reader);
    add(needsBarrier(linearizable, responder), read);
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
      submit(executor, responder, action);
    }
  }

  private sealed interface PendingRead {
    Responder responder();
  }

  private record PointRead(
      Executor executor,
      Responder responder,
      RequiredPermission required,
      Function<ReadView, @Nullable ByteString> reader)
      implements PendingRead {}

  private record OtherRead(Executor executor, Responder responder, Runnable action)
      implements PendingRead {}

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
          List<PendingRead> reads = takeOpen(held);
          if (bug != null) {
            reads.forEach(read -> read.responder().failInternal(Futures.unwrap(bug)));
          } else if (failure.isPresent()) {
            reads.forEach(read -> read.responder().fail(failure.get()));
          } else {
            dispatch(eventLoop, reads);
          }
        });
  }

  /** Takes the reads whose calls are still open out of their scopes. */
  private static <T> List<T> takeOpen(List<Supplier<@Nullable T>> held) {
    List<T> open = new ArrayList<>(held.size());
    for (Supplier<@Nullable T> reference : held) {
      T read = reference.get();
      if (read != null) {
        open.add(read);
      }
    }
    return open;
  }

  private void dispatch(Executor eventLoop, List<PendingRead> reads) {
    List<PointRead> batch = new ArrayList<>(reads.size());
    for (PendingRead read : reads) {
      if (read instanceof PointRead point) {
        point.responder.enterStage(CallStage.THREAD);
        batch.add(point);
      } else if (read instanceof OtherRead other) {
        submit(other.executor, other.responder, other.action);
      }
    }
    // Clients with few reads share a task, since a task costs more than a read.
    Map<Flow, List<PointRead>> byFlow =
        batch.stream()
            .collect(
                Collectors.groupingBy(
                    read -> read.responder.flow(), LinkedHashMap::new, Collectors.toList()));
    Map<Priority, List<PointRead>> shared = new EnumMap<>(Priority.class);
    boolean mayShare = byFlow.size() > 1 && queuedSharedTasks.get() < MAX_QUEUED_SHARED_TASKS;
    byFlow.forEach(
        (flow, own) -> {
          if (!mayShare || own.size() > MAX_SHARED_READS_PER_FLOW) {
            submitBatch(eventLoop, flow, own, () -> {});
          } else {
            shared.computeIfAbsent(flow.priority(), absent -> new ArrayList<>()).addAll(own);
          }
        });
    shared.forEach(
        (priority, few) -> {
          queuedSharedTasks.incrementAndGet();
          submitBatch(eventLoop, Flow.shared(priority), few, queuedSharedTasks::decrementAndGet);
        });
  }

  /** Queues one task for the reads, and calls {@code onDequeued} when it starts or is split. */
  private void submitBatch(
      Executor eventLoop, Flow flow, List<PointRead> batch, Runnable onDequeued) {
    if (batchedReads.get() >= MAX_BATCHED_READS) {
      onDequeued.run();
      batch.forEach(this::submitSeparately);
      return;
    }
    batchedReads.addAndGet(batch.size());
    long bytes = (long) batch.size() * FairExecutor.TASK_OVERHEAD_BYTES;
    List<Supplier<@Nullable PointRead>> held = new ArrayList<>(batch.size());
    batch.forEach(read -> held.add(read.responder.scope().hold(read)));
    Runnable action =
        () -> {
          onDequeued.run();
          batchedReads.addAndGet(-held.size());
          readBatch(eventLoop, takeOpen(held));
        };
    try {
      batch.get(0).executor.execute(new FairExecutor.Task(flow, bytes, null, action));
    } catch (RejectedExecutionException stopped) {
      takeOpen(held).forEach(read -> read.responder.fail(EtcdError.STOPPED));
    }
  }

  private void submitSeparately(PointRead read) {
    submit(
        read.executor,
        read.responder,
        () -> readAndSend(views(read), read.responder, read.reader, maxResponseBytes));
  }

  private Supplier<@Nullable ReadView> views(PointRead read) {
    return () -> openViewOrFail(read.required, read.responder);
  }

  /** Runs point reads on one view, and has the event loop send their responses together. */
  private void readBatch(Executor eventLoop, List<PointRead> batch) {
    long startNanos = System.nanoTime();
    List<Runnable> sends = new ArrayList<>(batch.size());
    int next = 0;
    AuthState authState = authorizer.authState();
    try (ReadView view = store.view()) {
      while (next < batch.size()
          && (next == 0 || System.nanoTime() - startNanos < MAX_BATCH_NANOS)) {
        PointRead read = batch.get(next++);
        runOrFail(read.responder, () -> readInBatch(read, view, authState, sends));
      }
    } catch (RuntimeException e) {
      // The view could not be opened. Each of the remaining reads tries again and reports its
      // error.
    }
    CallAttributes.execute(eventLoop, () -> sends.forEach(Runnable::run));
    batch.subList(next, batch.size()).forEach(this::submitSeparately);
  }

  /**
   * Runs one read of a batch, and adds the sending of its response to {@code sends} if it is small.
   *
   * @param authState the users and roles from just before the view was opened
   */
  private void readInBatch(
      PointRead read, ReadView view, AuthState authState, List<Runnable> sends) {
    Responder responder = read.responder;
    responder.enterStage(CallStage.READ);
    AuthorizationResult authorization =
        authorizer.authorize(
            responder.headers(),
            responder.attributes(),
            read.required,
            LeaseReader.keyLookup(view));
    if (!isConsistent(authorization, authState, view)) {
      submitSeparately(read);
      return;
    }
    if (authorization.rejection() != null) {
      responder.fail(authorization.rejection());
      return;
    }
    ByteString response = readOrRetry(view, views(read), responder, read.reader, maxResponseBytes);
    if (response == null) {
      return;
    }
    if (response.size() > MAX_BATCHED_RESPONSE_BYTES
        || !isSentWhole(read.reader, response, responder)) {
      send(view, read.reader, response, responder);
    } else {
      sends.add(() -> runOrFail(responder, () -> responder.sendAndClose(response)));
    }
  }

  /**
   * Authorizes the call and opens a view of the latest applied state.
   *
   * @return the view, which the caller must close, or null if the call was rejected and has been
   *     failed
   */
  public @Nullable ReadView openViewOrFail(RequiredPermission required, Responder responder) {
    return openView(required, responder, responder::fail);
  }

  /** Like {@link #openViewOrFail}, but reports a rejection instead of failing the call. */
  public @Nullable ReadView openView(
      RequiredPermission required, Responder responder, Consumer<EtcdError> onRejected) {
    long startNanos = System.nanoTime();
    do {
      AuthState before = authorizer.authState();
      ReadView view = store.view();
      AuthorizationResult authorization =
          authorizer.authorize(
              responder.headers(), responder.attributes(), required, LeaseReader.keyLookup(view));
      boolean consistent = isConsistent(authorization, before, view);
      EtcdError rejection = authorization.rejection();
      if (consistent && rejection == null) {
        return view;
      }
      view.close();
      if (consistent && rejection != null) {
        onRejected.accept(rejection);
        return null;
      }
      Thread.yield();
    } while (System.nanoTime() - startNanos < CONSISTENT_AUTH_TIMEOUT_NANOS);
    onRejected.accept(EtcdError.AUTH_OLD_REVISION);
    return null;
  }

  /**
   * Returns whether the permissions and the data come from the same applied state.
   *
   * @param before the users and roles from just before the view was opened
   */
  private static boolean isConsistent(
      AuthorizationResult authorization, AuthState before, ReadView view) {
    return authorization.state() == before && view.applied().index() >= before.index();
  }

  /** Like {@link #read}, for the response of a write that is applied and authorized already. */
  void readApplied(
      Supplier<@Nullable ReadView> views,
      Executor executor,
      Responder responder,
      RepeatableRead reader) {
    submit(executor, responder, () -> readAndSend(views, responder, reader, maxResponseBytes));
  }

  private void readAndSend(
      Supplier<@Nullable ReadView> views,
      Responder responder,
      Function<ReadView, @Nullable ByteString> reader,
      long maxBytes) {
    responder.enterStage(CallStage.READ);
    try (ReadView view = views.get()) {
      ByteString response =
          view == null ? null : readOrRetry(view, views, responder, reader, maxBytes);
      if (view != null && response != null) {
        send(view, reader, response, responder);
      }
    }
  }

  private void send(
      ReadView view,
      Function<ReadView, @Nullable ByteString> reader,
      ByteString response,
      Responder responder) {
    if (!(reader instanceof RepeatableRead read) || isSentWhole(reader, response, responder)) {
      responder.sendAndClose(response);
      return;
    }
    long size = read.size(response);
    long sourceBytes = read.heapBytes(responder.requestHeapBytes());
    long capacity = CallAttributes.memory(responder.attributes()).pool().capacity();
    if (size == response.size() && size <= sourceBytes) {
      // With many operations, the means to read a response again are larger than the response.
      responder.sendAndClose(response);
    } else if (sourceBytes > capacity) {
      throw new ResponseTooLargeException(capacity);
    } else {
      responder.sendInParts(
          response, size, newSource(view, read, size, responder), responder::complete);
    }
  }

  private static long sizeOf(Function<ReadView, @Nullable ByteString> reader, ByteString first) {
    return reader instanceof RepeatableRead repeatable ? repeatable.size(first) : first.size();
  }

  private static boolean isSentWhole(
      Function<ReadView, @Nullable ByteString> reader, ByteString first, Responder responder) {
    return sizeOf(reader, first) == first.size() && responder.isSmall(first);
  }

  /**
   * Pins a view, so that a response can be read again. The call fails with "compacted" if the pin
   * has expired by then.
   */
  public MessageCursor.Source newSource(
      ReadView view, RepeatableRead read, long size, Responder responder) {
    return new PinnedSource(view.pin(), read, read.readBytes(size), responder);
  }

  private final class PinnedSource implements MessageCursor.Source {
    private final PinnedView pin;
    private final RepeatableRead read;
    private final long readBytes;
    private final Responder responder;
    private final ConnectionMemory memory;

    /** Stands for the read's own cache. */
    @GuardedBy("this")
    private ResponseCache.@Nullable Entry cached;

    PinnedSource(PinnedView pin, RepeatableRead read, long readBytes, Responder responder) {
      this.pin = pin;
      this.read = read;
      this.readBytes = readBytes;
      this.responder = responder;
      this.memory = CallAttributes.memory(responder.attributes());
      updateCache();
    }

    @Override
    public long heapBytes() {
      return read.heapBytes(responder.requestHeapBytes());
    }

    @Override
    public void read(long remainingBytes, Consumer<ByteString> onRead) {
      submitPinned(
          pin,
          readBytes,
          responder,
          view -> {
            ByteString bytes = read.readAgain(view, remainingBytes);
            updateCache();
            onRead.accept(bytes);
          });
    }

    private synchronized void updateCache() {
      if (cached != null) {
        cached.remove();
      }
      long bytes = pin.isExpired() ? 0 : read.cachedBytes();
      cached = bytes == 0 ? null : memory.cache(ByteString.EMPTY, bytes, read::evict);
    }

    @Override
    public void close() {
      pin.close();
      updateCache();
    }
  }

  /**
   * Queues a read of a pinned view, or fails the call with "compacted" if the pin has expired.
   *
   * @param readBytes the heap that it may need
   */
  public void submitPinned(
      PinnedView pin, long readBytes, Responder responder, Consumer<ReadView> read) {
    LongConsumer limited =
        maxBytes -> {
          try (ReadView view = pin.open()) {
            if (view == null) {
              responder.fail(EtcdError.COMPACTED);
            } else {
              view.limitResponseBytes(maxBytes);
              read.accept(view);
            }
          }
        };
    if (readBytes > maxResponseBytes) {
      submitOversize(responder, limited);
    } else {
      submit(scanExecutor, responder, () -> limited.accept(Long.MAX_VALUE));
    }
  }

  /** Returns the largest response that an ordinary read thread may build. */
  public long maxResponseBytes() {
    return maxResponseBytes;
  }

  /** Returns the response, or null if the read will be repeated on another executor. */
  private @Nullable ByteString readOrRetry(
      ReadView view,
      Supplier<@Nullable ReadView> views,
      Responder responder,
      Function<ReadView, @Nullable ByteString> reader,
      long maxBytes) {
    boolean oversize = maxBytes > maxResponseBytes;
    LongConsumer again = limit -> readAndSend(views, responder, reader, limit);
    ByteString response;
    long startNanos = System.nanoTime();
    try {
      view.limitResponseBytes(maxBytes);
      response = reader.apply(view);
    } catch (LongReadException e) {
      submit(scanExecutor, responder, () -> again.accept(maxBytes));
      return null;
    } catch (RuntimeException | Error e) {
      if (e instanceof ResponseTooLargeException && !oversize) {
        submitOversize(responder, again);
        return null;
      }
      failureSeconds.observe((System.nanoTime() - startNanos) / 1e9);
      throw e;
    }
    if (response == null) {
      return null;
    }
    long elapsedNanos = System.nanoTime() - startNanos;
    successSeconds.observe(elapsedNanos / 1e9);
    responder.recordRead(elapsedNanos, sizeOf(reader, response));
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
    } catch (CancellationException e) {
      responder.fail(Status.CANCELLED);
    } catch (RevisionException e) {
      responder.fail(RangeEvaluator.toEtcdError(e));
    } catch (OutOfMemoryError e) {
      // Only the lack of a direct buffer can be survived. The JVM exits if the heap is exhausted.
      if (!String.valueOf(e.getMessage()).contains("direct")) {
        throw e;
      }
      responder.reject(Limit.RESPONSE_SIZE, RpcStatus.RESPONSE_TOO_LARGE);
    } catch (ResponseTooLargeException e) {
      responder.reject(Limit.RESPONSE_SIZE, RpcStatus.RESPONSE_TOO_LARGE);
    } catch (RuntimeException e) {
      responder.failInternal(e);
    }
  }

  /**
   * Like {@link #submit}, for a read that may build the largest response. It borrows that size from
   * the pool.
   *
   * @param read takes the limit on its response, which is lower if the pool has less room
   */
  private void submitOversize(Responder responder, LongConsumer read) {
    submit(
        oversizeExecutor,
        responder,
        () -> {
          ConnectionMemory memory = CallAttributes.memory(responder.attributes());
          Charge borrowed = memory.newCharge();
          long least = maxResponseBytes + 1;
          borrowed.set(Math.min(maxOversizeBytes - least, memory.pool().freeBytes() * 2 / 3));
          long limit = least + borrowed.bytes();
          try {
            read.accept(limit);
          } catch (ResponseTooLargeException e) {
            if (limit == maxOversizeBytes) {
              throw e;
            }
            responder.reject(Limit.CLIENT_MEMORY, RpcStatus.of(EtcdError.TOO_MANY_REQUESTS));
          } finally {
            borrowed.release();
          }
        });
  }

  /** Queues an action as a task of the call, or fails the call if the executor has stopped. */
  public static void submit(Executor executor, Responder responder, Runnable action) {
    responder.enterStage(CallStage.THREAD);
    try {
      executor.execute(responder.task(() -> runOrFail(responder, action)));
    } catch (RejectedExecutionException stopped) {
      responder.fail(EtcdError.STOPPED);
    }
  }
}
