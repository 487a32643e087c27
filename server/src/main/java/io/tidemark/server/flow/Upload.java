package io.tidemark.server.flow;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.tidemark.server.flow.AdmissionQueue.Ticket;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The requests that arrive on one HTTP/2 stream or HTTP/1.1 connection. Their bytes are charged as
 * they arrive. One that exceeds its flow-control window waits in an {@link AdmissionQueue} for a
 * turn, which it keeps until it has a response or its client freezes. The pool has room for all
 * requests that have a turn, so they finish however slow they are. A slow one gives way to those
 * that would finish much sooner.
 *
 * <p>So that slow requests delay no fast one, a request that waits also queues for an express turn.
 * That ends as soon as the request proves slow.
 *
 * <p>Confined to the connection's event loop.
 */
public final class Upload {
  /** HTTP/2's default flow-control window. */
  public static final int WINDOW_BYTES = 65_535;

  /** The window during a burst. About the heap of a call, so a smaller one would save little. */
  public static final int SMALL_WINDOW_BYTES = 4096;

  /** Charged per received chunk, so that a message sent in tiny frames does not count as small. */
  public static final int CHUNK_OVERHEAD_BYTES = 192;

  /** What the flat charge of a call covers: a keep-alive or a login, in two chunks. */
  public static final int INCLUDED_BYTES = 2 * CHUNK_OVERHEAD_BYTES + 256;

  /**
   * A fast request almost doubles within this many checks of the queue, as its window allows with
   * each round trip. A distant client therefore counts as fast, too.
   */
  private static final int FAST_CHECKS = 3;

  /** The pace of a request is measured over this much: one frame of HTTP/2. */
  private static final int STEP_BYTES = 16 * 1024;

  /** A request is frozen when a step is this much overdue. */
  private static final long FROZEN_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** Requests that would finish within this time count as equal. */
  private static final long SOON_SECONDS = 2;

  /** Requests that began faster get their express turns first, in steps of this size. */
  private static final long RANK_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final ConnectionMemory memory;
  private final Charge charge;
  private final Runnable onAdmitted;
  private long heldBytes;

  /** The first bytes of a large request, until it is queued; otherwise 0. */
  private long startBytes;

  private long startNanos;

  /** Null unless the current request is a large one. */
  private @Nullable Request request;

  /**
   * Creates an upload that has received nothing.
   *
   * @param onAdmitted runs when a request that {@linkplain #isWaiting waited} may continue
   */
  public Upload(ConnectionMemory memory, Runnable onAdmitted) {
    this.memory = memory;
    this.charge = memory.newCharge();
    this.onAdmitted = onAdmitted;
  }

  /** Copies a chunk that is kept, because the heap is much larger than the network buffers. */
  public static ByteBuf copyToHeap(ByteBuf chunk) {
    return Unpooled.wrappedBuffer(ByteBufUtil.getBytes(chunk));
  }

  public void onChunk(int bytes) {
    hold(heldBytes + bytes + CHUNK_OVERHEAD_BYTES);
  }

  /** Lowers the charge to the bytes that are still buffered. */
  public void retainAtMost(long bufferedBytes) {
    hold(Math.min(heldBytes, bufferedBytes));
  }

  private void hold(long bytes) {
    heldBytes = bytes;
    charge.set(Math.max(0, bytes - INCLUDED_BYTES));
  }

  /** Queues the current request if it needs more than one window, and has used half of that. */
  public void onProgress(long receivedBytes, long declaredBytes, int window) {
    if (declaredBytes > window && !isArriving()) {
      if (startBytes == 0) {
        startBytes = receivedBytes;
        startNanos = memory.nanoTime();
      }
      // Shortly before half a window, at which Netty would send a WINDOW_UPDATE.
      if (receivedBytes >= window / 2 - 16) {
        endTurn();
        request = new Request(declaredBytes, receivedBytes);
        startBytes = 0;
      }
    }
    if (request != null && isArriving()) {
      request.onProgress(receivedBytes);
    }
  }

  /** Returns whether a large request has been queued, and has yet to arrive. */
  public boolean isArriving() {
    return request != null && request.awaitsMember == null;
  }

  /** Returns whether the client must get no further window. */
  public boolean isWaiting() {
    return request != null && isArriving() && !request.isAdmitted();
  }

  /**
   * Returns how much the client may send ahead of a large request that does not wait. If memory is
   * scarce, it doubles with each round trip, because a frozen client can use it at any later time.
   */
  public int windowBytes() {
    Request large = Objects.requireNonNull(request);
    long bytes = Math.max(large.receivedBytes, memory.pool().spareBytesPerConnection());
    return (int) Math.min(Math.max(bytes, WINDOW_BYTES), large.declaredBytes);
  }

  /**
   * Called when the last byte of a request has arrived.
   *
   * @param inProgress whether the member is working on it, and needs nothing from its client
   */
  public void onComplete(BooleanSupplier inProgress) {
    if (request != null) {
      request.awaitsMember = inProgress;
      request.update(request.declaredBytes);
      if (!request.turn.isAdmitted()) {
        request.turn.end();
      }
      if (request.express != null && !request.express.isAdmitted()) {
        request.express.end();
      }
    }
  }

  public void endTurn() {
    if (request != null) {
      request.turn.end();
      request.endExpress();
      request = null;
    }
  }

  /** Releases everything, after the stream or connection has ended. */
  public void release() {
    endTurn();
    hold(0);
  }

  /** The turns of one large request. */
  private final class Request {
    private final long declaredBytes;
    private final Ticket turn;
    private final @Nullable Ticket express;

    /** Null until the request has arrived. */
    private @Nullable BooleanSupplier awaitsMember;

    private long receivedBytes;
    private long checkedBytes = WINDOW_BYTES;
    private int expressChecks;

    // The start of the current step, and the time that a step takes.
    private long stepStartBytes = startBytes;
    private long stepStartNanos = startNanos;
    private long stepNanos;

    Request(long declaredBytes, long firstBytes) {
      this.declaredBytes = declaredBytes;
      this.receivedBytes = firstBytes;
      endStep();
      this.turn = memory.uploads().enter(declaredBytes, rank(), this::isMoving, this::onTurn);
      this.express =
          turn.isAdmitted()
              ? null
              : memory
                  .express()
                  .enter(declaredBytes, stepNanos / RANK_NANOS, this::isFast, this::onExpressTurn);
    }

    boolean isAdmitted() {
      return turn.isAdmitted() || (express != null && express.isAdmitted());
    }

    void onProgress(long bytes) {
      update(bytes);
      turn.requeueIfStalled();
    }

    void update(long bytes) {
      receivedBytes = bytes;
      if (bytes - stepStartBytes >= STEP_BYTES || (!isAdmitted() && bytes > stepStartBytes)) {
        endStep();
      }
      turn.update(bytes, rank());
      if (express != null && express.isAdmitted()) {
        express.update(bytes, 0);
      }
    }

    private void endStep() {
      double steps = Math.max(1.0, receivedBytes - stepStartBytes) / STEP_BYTES;
      long nanos = (long) ((memory.nanoTime() - stepStartNanos) / steps);
      // Frames come in bursts, so one step says little.
      stepNanos = stepNanos == 0 ? nanos : stepNanos + (nanos - stepNanos) / 4;
      startStep();
    }

    private void startStep() {
      stepStartBytes = receivedBytes;
      stepStartNanos = memory.nanoTime();
    }

    /** Returns the seconds that the rest would take. */
    private long rank() {
      double seconds = (declaredBytes - receivedBytes) * (stepNanos / 1e9) / STEP_BYTES;
      return (long) Math.min(Math.max(SOON_SECONDS, seconds), Integer.MAX_VALUE);
    }

    private void onTurn() {
      endExpress();
      startStep();
      onAdmitted.run();
    }

    private void onExpressTurn() {
      startStep();
      update(receivedBytes);
      onAdmitted.run();
    }

    private boolean isMoving() {
      return awaitsMember == null
          ? (memory.nanoTime() - stepStartNanos - FROZEN_NANOS) / 2 < stepNanos
          : awaitsMember.getAsBoolean();
    }

    private boolean isFast() {
      if (awaitsMember != null) {
        return awaitsMember.getAsBoolean();
      }
      if (++expressChecks % FAST_CHECKS != 0) {
        return true;
      }
      boolean fast = receivedBytes >= checkedBytes / 4 * 7;
      checkedBytes = receivedBytes;
      return fast;
    }

    private void endExpress() {
      if (express != null) {
        express.end();
      }
    }
  }
}
