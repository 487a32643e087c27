package io.tidemark.server.flow;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.tidemark.server.flow.AdmissionQueue.Ticket;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The requests that arrive on one HTTP/2 stream or HTTP/1.1 connection. Their bytes are charged as
 * they arrive. One that exceeds its flow-control window needs a place in an {@link AdmissionQueue},
 * which it keeps until it has a response. If it loses the place because its client has frozen, it
 * queues again when more of it arrives.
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

  private final ConnectionMemory memory;
  private final Charge charge;
  private final Runnable onAdmitted;
  private long heldBytes;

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
    // Shortly before half a window, at which Netty would send a WINDOW_UPDATE.
    if (declaredBytes > window && !isArriving() && receivedBytes >= window / 2 - 16) {
      endTurn();
      request = new Request(declaredBytes);
    }
    if (request != null && isArriving()) {
      request.onProgress(receivedBytes);
    }
  }

  /** Returns whether a large request has been queued, and has yet to arrive. */
  public boolean isArriving() {
    return request != null && request.inProgress == null;
  }

  /** Returns whether the client must get no further window. */
  public boolean isWaiting() {
    return request != null && isArriving() && !request.admitted;
  }

  /**
   * Returns how much the client may send ahead of a large request that does not wait. In a crowd,
   * it only doubles with each round trip: a client can use it after it has lost its place.
   */
  public int windowBytes() {
    Request large = Objects.requireNonNull(request);
    long limit = memory.pool().uploads.isCrowded() ? large.receivedBytes : large.declaredBytes;
    return (int) Math.min(Math.max(limit, WINDOW_BYTES), large.declaredBytes);
  }

  /**
   * Called when the last byte of a request has arrived.
   *
   * @param inProgress whether the member is working on it, and needs nothing from its client
   */
  public void onComplete(BooleanSupplier inProgress) {
    if (request != null && request.admitted) {
      request.inProgress = inProgress;
      request.setReceived(request.declaredBytes);
    } else {
      endTurn();
    }
  }

  public void endTurn() {
    if (request != null) {
      request.leaveQueue();
      request = null;
    }
  }

  /** Releases everything, after the stream or connection has ended. */
  public void release() {
    endTurn();
    hold(0);
  }

  /** One large request. */
  private final class Request implements AdmissionQueue.Transfer {
    private final long declaredBytes;
    private long receivedBytes;

    /** Null while it neither has a place nor waits for one. */
    private @Nullable Ticket ticket;

    private boolean admitted;
    private boolean wasAdmitted;

    /** Null until the request has arrived. */
    private @Nullable BooleanSupplier inProgress;

    Request(long declaredBytes) {
      this.declaredBytes = declaredBytes;
    }

    void onProgress(long bytes) {
      setReceived(bytes);
      if (ticket == null) {
        MemoryPool pool = memory.pool();
        AdmissionQueue queue = declaredBytes > WINDOW_BYTES ? pool.uploads : pool.smallUploads;
        ticket = queue.newTicket(memory, declaredBytes, this::onTurn);
        if (ticket.enter()) {
          admit();
        }
      }
    }

    void setReceived(long bytes) {
      memory.uploadedBytes += wasAdmitted ? bytes - receivedBytes : 0;
      memory.admittedBytes.addAndGet(admitted ? bytes - receivedBytes : 0);
      receivedBytes = bytes;
    }

    private void admit() {
      admitted = true;
      wasAdmitted = true;
      memory.admittedBytes.addAndGet(receivedBytes);
      Objects.requireNonNull(ticket).endIfFrozen(this);
    }

    private void onTurn() {
      admit();
      onAdmitted.run();
    }

    void leaveQueue() {
      if (ticket != null) {
        memory.admittedBytes.addAndGet(admitted ? -receivedBytes : 0);
        admitted = false;
        ticket.end();
        ticket = null;
      }
    }

    @Override
    public long connectionBytes() {
      return memory.uploadedBytes;
    }

    @Override
    public boolean awaitsMember() {
      return inProgress != null && inProgress.getAsBoolean();
    }

    @Override
    public void onFrozen() {
      leaveQueue();
    }
  }
}
