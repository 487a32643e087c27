package io.tidemark.server.request;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.common.flow.Limit;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.common.metrics.BucketHistogram;
import io.tidemark.mvcc.PinnedView;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.LargeSortException;
import io.tidemark.mvcc.model.LongReadException;
import io.tidemark.mvcc.model.ResponseTooLargeException;
import io.tidemark.mvcc.model.RevisionException;
import io.tidemark.mvcc.model.StorageException;
import io.tidemark.mvcc.read.RangeScan;
import io.tidemark.server.flow.Charge;
import io.tidemark.server.flow.ConnectionMemory;
import io.tidemark.server.flow.MessageCursor;
import io.tidemark.server.flow.SortMemory;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CallStage;
import io.tidemark.server.rpc.Responder;
import io.tidemark.server.rpc.RpcStatus;
import io.tidemark.statemachine.kv.RangeEvaluator;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs the reads of one call: the first, and one for each further part of a large response. It
 * gives each the thread and the memory that its {@link ReadOutcome} asks for. The reads follow each
 * other, each on a read thread.
 */
public final class ReadCall {
  private static final long MAX_SHORT_READ_KEYS = 2048;

  /**
   * What all calls share.
   *
   * @param oversize a single thread, for responses so large that two may not fit in the heap
   */
  record Resources(
      Executor scans,
      Executor oversize,
      MemoryBudget.Heap heap,
      BucketHistogram successSeconds,
      BucketHistogram failureSeconds) {}

  /** Opens the view for each attempt. */
  interface Views {
    /** Runs the action on an open view, or else fails the call. */
    void withView(Consumer<ReadView> action);
  }

  /** One read of a call. */
  public interface Step {
    /** Reads, which may be repeated, and returns what runs once while the view is still open. */
    Runnable read(ReadView view);
  }

  private final Resources resources;
  private final Responder responder;

  /** The range whose sorted keys this call holds. */
  private volatile @Nullable RangeScan sorted;

  private volatile @Nullable SortMemory sortMemory;
  private long estimatedSortBytes;
  private long requestedSortBytes;

  /** Whether the call waits for a read, and not for its client. */
  private volatile boolean reading = true;

  ReadCall(Resources resources, Responder responder) {
    this.resources = resources;
    this.responder = responder;
  }

  public Responder responder() {
    return responder;
  }

  /** Runs a step on this thread, which is one of {@code executor}. */
  void run(Executor executor, Views views, Step step) {
    responder.enterStage(CallStage.READ);
    views.withView(view -> retry(attempt(view, executor, step), executor, views, step));
  }

  /** Gets what an attempt has lacked, if anything, and queues the step again. */
  void retry(ReadOutcome outcome, Executor executor, Views views, Step step) {
    switch (outcome) {
      case DONE -> {}
      case NEEDS_SCAN_THREAD -> submit(resources.scans, views, step);
      case NEEDS_SORT_MEMORY -> reserveSortMemory(() -> submit(executor, views, step));
      case NEEDS_OVERSIZE_THREAD -> submitOversize(views, step);
    }
  }

  ReadOutcome attempt(ReadView view, Executor executor, Step step) {
    view.limitKeys(executor == resources.scans ? Long.MAX_VALUE : MAX_SHORT_READ_KEYS);
    return attempt(view, resources.heap.readBytes(), step);
  }

  /** The store meets a limit deep inside a read, and so reports it with an exception. */
  private ReadOutcome attempt(ReadView view, long maxBytes, Step step) {
    view.limitResponseBytes(maxBytes);
    view.limitSort(sortMemory == null ? SortMemory.SMALL_BYTES : sortMemory.limitBytes(), sorted);
    Runnable next;
    try {
      next = step.read(view);
    } catch (LongReadException e) {
      return ReadOutcome.NEEDS_SCAN_THREAD;
    } catch (LargeSortException e) {
      estimatedSortBytes = e.estimatedBytes();
      return ReadOutcome.NEEDS_SORT_MEMORY;
    } catch (ResponseTooLargeException e) {
      return ReadOutcome.NEEDS_OVERSIZE_THREAD;
    }
    holdSortedKeys(view.sortedScan());
    reading = false;
    next.run();
    return ReadOutcome.DONE;
  }

  /** The response borrows its size from the pool, as far as that has room. */
  private void submitOversize(Views views, Step step) {
    Consumer<ReadView> borrowing =
        view -> {
          long least = resources.heap.readBytes() + 1;
          long most = resources.heap.largestReadBytes();
          Charge borrowed = memory().newCharge();
          borrowed.set(Math.min(most - least, memory().pool().freeBytes() * 2 / 3));
          try {
            long limit = least + borrowed.bytes();
            ReadOutcome outcome = attempt(view, limit, step);
            if (outcome == ReadOutcome.NEEDS_SORT_MEMORY) {
              reserveSortMemory(() -> submitOversize(views, step));
            } else if (outcome != ReadOutcome.DONE) {
              reject(limit);
            }
          } finally {
            borrowed.release();
          }
        };
    submit(resources.oversize, responder, () -> views.withView(borrowing));
  }

  /** An estimate may be too low, so each further reservation is at least twice as large. */
  private void reserveSortMemory(Runnable retry) {
    long limit = sortMemory().limitBytes();
    if (limit < requestedSortBytes || limit >= resources.heap.largestReadBytes()) {
      reject(limit);
      return;
    }
    requestedSortBytes =
        Math.min(Math.max(estimatedSortBytes, 2 * limit), resources.heap.largestReadBytes());
    responder.enterStage(CallStage.THREAD);
    sortMemory().reserve(requestedSortBytes, retry);
  }

  /** Fails the call of a read that has exceeded the most that it can get. */
  private void reject(long limit) {
    if (limit >= resources.heap.largestReadBytes()) {
      responder.reject(Limit.RESPONSE_SIZE, RpcStatus.RESPONSE_TOO_LARGE);
    } else {
      responder.reject(Limit.CLIENT_MEMORY, RpcStatus.of(EtcdError.TOO_MANY_REQUESTS));
    }
  }

  private SortMemory sortMemory() {
    if (sortMemory == null) {
      sortMemory = new SortMemory(memory(), () -> reading, this::dropSortedKeys);
      responder.onDone(sortMemory::close);
    }
    return sortMemory;
  }

  /** Keeps the memory of the keys from which further parts will be read, and no more. */
  private void holdSortedKeys(@Nullable RangeScan scan) {
    sorted = scan;
    requestedSortBytes = 0;
    if (scan != null || sortMemory != null) {
      sortMemory().retain(scan == null ? 0 : scan.sortBytes());
    }
  }

  private void dropSortedKeys() {
    RangeScan scan = sorted;
    if (scan != null) {
      scan.dropSortedKeys();
    }
  }

  private ConnectionMemory memory() {
    return CallAttributes.memory(responder.attributes());
  }

  /** Returns the step that reads the response of the call, and sends it. */
  Step responding(Function<ReadView, ByteString> reader) {
    return view -> {
      ByteString first = read(view, reader);
      return () -> respond(view, reader, first);
    };
  }

  /** Returns the first bytes of a response, and records the time that they took. */
  ByteString read(ReadView view, Function<ReadView, ByteString> reader) {
    long startNanos = System.nanoTime();
    ByteString first;
    try {
      first = reader.apply(view);
    } catch (RevisionException | StorageException | CancellationException e) {
      resources.failureSeconds.observe((System.nanoTime() - startNanos) / 1e9);
      throw e;
    }
    long elapsedNanos = System.nanoTime() - startNanos;
    resources.successSeconds.observe(elapsedNanos / 1e9);
    responder.recordRead(elapsedNanos, sizeOf(reader, first));
    responder.enterStage(CallStage.REPLY);
    return first;
  }

  private static long sizeOf(Function<ReadView, ByteString> reader, ByteString first) {
    return reader instanceof RepeatableRead repeatable ? repeatable.size(first) : first.size();
  }

  boolean isSentWhole(Function<ReadView, ByteString> reader, ByteString first) {
    return sizeOf(reader, first) == first.size() && responder.isSmall(first);
  }

  /** Sends a response. A large one goes at the pace of the client. */
  void respond(ReadView view, Function<ReadView, ByteString> reader, ByteString first) {
    long size = sizeOf(reader, first);
    if (!(reader instanceof RepeatableRead read)
        || isSentWhole(reader, first)
        // With many operations, the means to read a response again are larger than the response.
        || (size == first.size() && size <= heapBytes(read))) {
      holdSortedKeys(null);
      responder.sendAndClose(first);
    } else if (heapBytes(read) > memory().pool().capacity()) {
      responder.reject(Limit.RESPONSE_SIZE, RpcStatus.RESPONSE_TOO_LARGE);
    } else {
      responder.sendInParts(
          first, size, newSource(read.pin(view), read, size), responder::complete);
    }
  }

  private long heapBytes(RepeatableRead read) {
    return read.heapBytes(responder.requestHeapBytes());
  }

  /** Returns the source from which a message of this call is read again. It closes the pin. */
  public MessageCursor.Source newSource(PinnedView pin, RepeatableRead read, long size) {
    long readBytes = read.readBytes(size);
    return new MessageCursor.Source() {
      @Override
      public long heapBytes() {
        return ReadCall.this.heapBytes(read);
      }

      @Override
      public boolean sorts() {
        return sortMemory != null;
      }

      @Override
      public void read(long remainingBytes, Consumer<ByteString> onRead) {
        submitPinned(
            pin,
            readBytes,
            view -> {
              ByteString bytes = read.readAgain(view, remainingBytes);
              return () -> onRead.accept(bytes);
            });
      }

      @Override
      public void close() {
        pin.close();
      }
    };
  }

  /**
   * Queues a step on a pinned view, or fails the call with "compacted" if the pin has expired.
   *
   * @param readBytes the heap that it may need
   */
  public void submitPinned(PinnedView pin, long readBytes, Step step) {
    reading = true;
    if (readBytes > resources.heap.readBytes()) {
      submitOversize(views(pin, responder), step);
    } else {
      submit(resources.scans, views(pin, responder), step);
    }
  }

  static Views views(PinnedView pin, Responder responder) {
    return action -> {
      try (ReadView view = pin.open()) {
        if (view == null) {
          responder.fail(EtcdError.COMPACTED);
        } else {
          action.accept(view);
        }
      }
    };
  }

  void submit(Executor executor, Views views, Step step) {
    submit(executor, responder, () -> run(executor, views, step));
  }

  /** Queues an action as a task of a call, or fails the call if the executor has stopped. */
  public static void submit(Executor executor, Responder responder, Runnable action) {
    responder.enterStage(CallStage.THREAD);
    try {
      executor.execute(responder.task(() -> runOrFail(responder, action)));
    } catch (RejectedExecutionException stopped) {
      responder.fail(EtcdError.STOPPED);
    }
  }

  /** Runs an action, unless its call has ended, and maps its exceptions to gRPC errors. */
  static void runOrFail(Responder responder, Runnable action) {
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
    } catch (RuntimeException e) {
      responder.failInternal(e);
    }
  }
}
