package io.tidemark.server.request;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.common.flow.FairExecutor;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Priority;
import io.tidemark.mvcc.ReadView;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CallStage;
import io.tidemark.server.rpc.Responder;
import io.tidemark.statemachine.auth.AuthState;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs the reads of single keys that arrive together in one task, with one view and one flush, each
 * of which costs more than such a read. No lock or thread that event loops share is therefore used
 * once per key. Thread-safe.
 */
final class PointReadBatcher {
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
  private final ViewAuthorizer viewAuthorizer;
  private final ReadCall.Resources resources;

  record PointRead(
      Executor executor,
      Responder responder,
      RequiredPermission required,
      Function<ReadView, ByteString> reader)
      implements ReadHandler.PendingRead {}

  PointReadBatcher(ViewAuthorizer viewAuthorizer, ReadCall.Resources resources) {
    this.viewAuthorizer = viewAuthorizer;
    this.resources = resources;
  }

  /** Takes the reads whose calls are still open out of their scopes. */
  static <T> List<T> takeOpen(List<Supplier<@Nullable T>> held) {
    List<T> open = new ArrayList<>(held.size());
    for (Supplier<@Nullable T> reference : held) {
      T read = reference.get();
      if (read != null) {
        open.add(read);
      }
    }
    return open;
  }

  /** Queues the reads of one event loop. Does not block. */
  void submit(Executor eventLoop, List<PointRead> batch) {
    // Clients with few reads share a task, since a task costs more than a read.
    Map<Flow, List<PointRead>> byFlow =
        batch.stream()
            .collect(
                Collectors.groupingBy(
                    read -> read.responder.flow(), LinkedHashMap::new, Collectors.toList()));
    Map<Priority, List<PointRead>> shared = new EnumMap<>(Priority.class);
    boolean mayShare = byFlow.size() > 1 && queuedSharedTasks.get() < MAX_QUEUED_SHARED_TASKS;
    byFlow.forEach((flow, own) -> {
      if (!mayShare || own.size() > MAX_SHARED_READS_PER_FLOW) {
        submitBatch(eventLoop, flow, own, () -> {});
      } else {
        shared.computeIfAbsent(flow.priority(), absent -> new ArrayList<>()).addAll(own);
      }
    });
    shared.forEach((priority, few) -> {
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
    ReadCall call = new ReadCall(resources, read.responder);
    call.submit(read.executor, views(read), call.responding(read.reader));
  }

  private ReadCall.Views views(PointRead read) {
    return viewAuthorizer.views(read.required, read.responder);
  }

  /** Runs point reads on one view, and has the event loop send their responses together. */
  private void readBatch(Executor eventLoop, List<PointRead> batch) {
    long startNanos = System.nanoTime();
    List<Runnable> sends = new ArrayList<>(batch.size());
    int next = 0;
    AuthState authState = viewAuthorizer.authorizer().authState();
    try (ReadView view = viewAuthorizer.store().completeView()) {
      while (view != null
          && next < batch.size()
          && (next == 0 || System.nanoTime() - startNanos < MAX_BATCH_NANOS)) {
        PointRead read = batch.get(next++);
        ReadCall.runOrFail(read.responder, () -> readInBatch(read, view, authState, sends));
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
    AuthorizationResult authorization = viewAuthorizer.authorize(read.required, responder, view);
    if (!ViewAuthorizer.isConsistent(authorization, authState, view)) {
      submitSeparately(read);
      return;
    }
    if (authorization.rejection() != null) {
      responder.fail(authorization.rejection());
      return;
    }
    ReadCall call = new ReadCall(resources, responder);
    ReadCall.Step batched =
        shared -> {
          ByteString first = call.read(shared, read.reader);
          if (first.size() > MAX_BATCHED_RESPONSE_BYTES || !call.isSentWhole(read.reader, first)) {
            return () -> call.respond(shared, read.reader, first);
          }
          return () ->
              sends.add(() -> ReadCall.runOrFail(responder, () -> responder.sendAndClose(first)));
        };
    ReadOutcome outcome = call.attempt(view, read.executor, batched);
    if (outcome != ReadOutcome.DONE) {
      call.retry(outcome, read.executor, views(read), call.responding(read.reader));
    }
  }
}
