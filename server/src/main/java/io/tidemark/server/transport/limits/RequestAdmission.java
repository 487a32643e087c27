package io.tidemark.server.transport.limits;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.tidemark.common.flow.Flow;
import io.tidemark.common.flow.Limit;
import io.tidemark.common.flow.Priority;
import io.tidemark.server.rpc.Budget;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory held by the requests of one HTTP/2 stream or HTTP/1.1 connection.
 *
 * <p>Received bytes are charged to the pool, and a request that exceeds it is rejected. Large
 * requests (above the flow-control window) are paused well before that: once half a window of one
 * has arrived, reading continues only when its whole declared size fits into {@link
 * TransportLimits#maxAdmittedBytes}, so that half-received requests cannot deadlock waiting for
 * each other's memory. That size stays counted until the response is sent, or for at most 10 s
 * after the request has arrived, which keeps the proposal queue from overflowing. While the
 * admitted requests are mostly declared rather than received, a waiting one is read nevertheless,
 * so that clients that declare a size and then stop sending delay no other.
 *
 * <p>Confined to the connection's event loop.
 */
public final class RequestAdmission {
  /** HTTP/2's default flow-control window. */
  public static final int WINDOW_BYTES = 65_535;

  /** The window under pressure. About the heap of a call, so a smaller one would save little. */
  public static final int SMALL_WINDOW_BYTES = 4096;

  /** The compression flag and the length that precede a gRPC message. */
  public static final int PREFIX_BYTES = 5;

  /** Charged per received chunk, so that a message sent in tiny frames does not count as small. */
  public static final int CHUNK_OVERHEAD_BYTES = 192;

  /** What the fixed charge of a call covers: a keep-alive or a login, in two chunks. */
  public static final int INCLUDED_BYTES = 2 * CHUNK_OVERHEAD_BYTES + 256;

  /**
   * Maximum time that a fully received request counts as admitted. Longer than the default write
   * timeout, but keeps long-lived calls, such as locks and streams, from holding the budget.
   */
  private static final long MAX_HOLD_SECONDS = 10;

  /** Pauses and resumes reading from the client. */
  public interface Reader {
    void pause();

    void resume();

    /** Called when the client can send the remainder of its request without being paused. */
    default void onAdmitted() {}
  }

  private final ClientConnection connection;
  private final Reader reader;
  private final Budget.Permit received;
  private Flow flow;

  /** The declared size of the current large request; null if there is none. */
  private Budget.@Nullable Permit declared;

  /** Not null while an admitted request is arriving. */
  private Budget.@Nullable Permit transfer;

  private long receivedBytes;
  private long admissionBytes;
  private boolean waiting;
  private boolean paused;
  private @Nullable Future<?> expiry;

  /**
   * Creates the limiter.
   *
   * @param longLived see {@link CallKind#longLived}
   */
  public RequestAdmission(
      ClientConnection connection, Flow flow, boolean longLived, Reader reader) {
    this.connection = connection;
    this.flow = flow;
    this.reader = reader;
    this.received = connection.newRequestPermit(flow, longLived);
  }

  public Flow flow() {
    return flow;
  }

  /** Charges the current request, and later ones, to another flow. */
  public void setFlow(Flow other) {
    flow = other;
    received.setFlow(other);
  }

  /** Returns whether a large request is still arriving and already holds or waits for memory. */
  public boolean isReceiving() {
    return waiting || transfer != null;
  }

  /**
   * Charges a received chunk of a request, and returns false if the request must be rejected. Large
   * requests that are not admitted yet get only the share of the lowest priority, so that however
   * many of them wait, they displace neither small requests nor the admitted ones.
   */
  public boolean tryCharge(int chunkBytes, long declaredBytes) {
    Priority priority = flow.priority();
    if (transfer != null) {
      priority = priority == Priority.LOW ? Priority.NORMAL : Priority.HIGH;
    } else if (declaredBytes > WINDOW_BYTES) {
      priority = Priority.LOW;
    }
    long charged = Math.max(INCLUDED_BYTES, receivedBytes);
    receivedBytes += chunkBytes + CHUNK_OVERHEAD_BYTES;
    return receivedBytes <= charged || received.tryAdd(receivedBytes - charged, priority);
  }

  /**
   * Returns whether a chunk may stay in its network buffer, as those of a very large admitted
   * request do. Any other must be {@linkplain #copyToHeap copied}, because the pool is much larger
   * than the network buffers.
   */
  public boolean mayRetain(ByteBuf chunk) {
    boolean retained =
        transfer != null
            && admissionBytes > 4L * WINDOW_BYTES
            && chunk.readableBytes() >= SMALL_WINDOW_BYTES;
    return retained;
  }

  public static ByteBuf copyToHeap(ByteBuf chunk) {
    return Unpooled.wrappedBuffer(ByteBufUtil.getBytes(chunk));
  }

  /** Returns whether the request that is arriving has its memory. */
  public boolean isAdmitted() {
    return transfer != null;
  }

  public boolean isPaused() {
    return paused;
  }

  /** Lowers the charge for received bytes to those that are still buffered. */
  public void retainAtMost(long bufferedBytes) {
    boolean charged = receivedBytes > INCLUDED_BYTES;
    receivedBytes = Math.min(receivedBytes, bufferedBytes);
    if (charged) {
      received.hold(Math.max(0, receivedBytes - INCLUDED_BYTES));
    }
  }

  public void countRejection() {
    flow.client().recordRejection(Limit.CLIENT_MEMORY);
  }

  /** Records how many bytes of the current request have arrived. May pause the reader. */
  public void onBytesReceived(long bytes, long declaredBytes, int window) {
    // At half a window, Netty would send a WINDOW_UPDATE and let the client send more.
    if (declaredBytes <= window || bytes < window / 2 - PREFIX_BYTES) {
      return;
    }
    if (!isReceiving()) {
      endAdmission();
      Budget.Permit permit = connection.newAdmissionPermit(flow);
      declared = permit;
      admissionBytes = declaredBytes;
      waiting = true;
      if (permit.acquire(declaredBytes, () -> admit(permit))) {
        admit(permit);
      }
    }
    if (waiting && !paused && !connection.mayReadAheadOfAdmission(flow)) {
      paused = true;
      reader.pause();
    }
  }

  private void admit(Budget.Permit permit) {
    if (permit != declared || !waiting) {
      return; // the request has ended meanwhile
    }
    transfer = permit;
    stopWaiting();
    reader.onAdmitted();
  }

  private void stopWaiting() {
    waiting = false;
    if (paused) {
      paused = false;
      reader.resume();
    }
  }

  /** Called when the last byte of a request of any size has arrived. */
  public void onRequestComplete() {
    if (declared == null || !isReceiving()) {
      return;
    }
    declared.hold(admissionBytes);
    stopWaiting();
    endTransfer();
    expiry =
        connection
            .channel()
            .eventLoop()
            .schedule(this::endAdmission, MAX_HOLD_SECONDS, TimeUnit.SECONDS);
  }

  private void endTransfer() {
    if (transfer != null) {
      transfer = null;
    }
  }

  /**
   * Releases the declared size of the request, whose response has been sent or which a stream has
   * consumed.
   */
  public void endAdmission() {
    waiting = false;
    paused = false;
    if (declared != null) {
      declared.release();
      declared = null;
    }
    endTransfer();
    if (expiry != null) {
      expiry.cancel(false);
      expiry = null;
    }
  }

  /** Releases everything, after the stream or connection has ended. */
  public void release() {
    endAdmission();
    retainAtMost(0);
  }
}
