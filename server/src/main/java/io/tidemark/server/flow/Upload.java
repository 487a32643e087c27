package io.tidemark.server.flow;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The requests that arrive on one HTTP/2 stream or HTTP/1.1 connection. Their bytes are charged as
 * they arrive. One that exceeds its flow-control window waits for its turn in the {@link
 * AdmissionQueue}, and keeps that until it has a response.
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

  /** A request that gains less from one check of the queue to the next lets others pass. */
  private static final int ACTIVE_BYTES = 32 * 1024;

  private final ConnectionMemory memory;
  private final Charge charge;
  private final Runnable onAdmitted;
  private AdmissionQueue.@Nullable Ticket turn;

  /** Null unless a request has a turn and has arrived. */
  private @Nullable BooleanSupplier awaitsMember;

  private long heldBytes;
  private long bytesSinceCheck;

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
    bytesSinceCheck += bytes;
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
    // Shortly before half a window, at which Netty would send a WINDOW_UPDATE.
    if (declaredBytes > window && receivedBytes >= window / 2 - 16 && !isArriving()) {
      endTurn();
      bytesSinceCheck = 0;
      turn = memory.uploads().enter(declaredBytes, this::isActive, onAdmitted);
    }
  }

  private boolean isActive() {
    boolean fast = bytesSinceCheck >= ACTIVE_BYTES;
    bytesSinceCheck = 0;
    return awaitsMember == null ? fast : awaitsMember.getAsBoolean();
  }

  /** Returns whether a large request has been queued, and has yet to arrive. */
  public boolean isArriving() {
    return turn != null && awaitsMember == null;
  }

  /** Returns whether the client must not send more. */
  public boolean isWaiting() {
    return turn != null && !turn.isAdmitted();
  }

  /**
   * Called when the last byte of a request has arrived.
   *
   * @param inProgress whether the member is working on it, and needs nothing from its client
   */
  public void onComplete(BooleanSupplier inProgress) {
    if (turn != null && turn.isAdmitted()) {
      awaitsMember = inProgress;
      turn.reactivate();
    } else {
      endTurn();
    }
  }

  public void endTurn() {
    if (turn != null) {
      turn.end();
      turn = null;
      awaitsMember = null;
    }
  }

  /** Releases everything, after the stream or connection has ended. */
  public void release() {
    endTurn();
    hold(0);
  }
}
