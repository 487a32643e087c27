package io.tidemark.server.flow;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends one large message in parts, as the client takes them. If the message has a {@link Source},
 * its bytes are only cached, and are read again if the client comes back after their eviction.
 * Otherwise they are held, and charged to the pool.
 *
 * <p>Any thread may create, start and close a cursor. The rest runs on the connection's event loop.
 */
public final class MessageCursor {
  /** The bytes that are never read again. They include the header, whose term may change. */
  private static final int HEAD_BYTES = 256;

  /** Reads a message again. */
  public interface Source extends AutoCloseable {
    /**
     * Starts reading the next bytes, at least one. Does not block. If it fails, it must end the
     * call.
     *
     * @param remainingBytes the distance of the first byte from the end of the message
     * @param onRead may be called on any thread
     */
    void read(long remainingBytes, Consumer<ByteString> onRead);

    /** Returns the heap that this source keeps, which the cursor charges to the pool. */
    default long heapBytes() {
      return 0;
    }

    /** Returns whether its reads need {@link SortMemory}, and so have a queue of their own. */
    default boolean sorts() {
      return false;
    }

    /** Does not block. */
    @Override
    void close();
  }

  private final ResponseWriter writer;
  private final ConnectionMemory memory;
  private final @Nullable Source source;
  private final Runnable onSent;
  private final Charge heldBytes;

  private long remainingBytes;

  /** The first bytes, until they are sent. */
  private @Nullable ByteString head;

  private long sizeOnWire;

  // The next bytes are in one of these two, from the offset on.
  private ByteString held = ByteString.EMPTY;
  private ResponseCache.@Nullable Entry cached;
  private int offset;

  /** Not null while the cursor waits for a read, or sends what it has read again. */
  private AdmissionQueue.@Nullable Ticket turn;

  private boolean reading;
  private volatile boolean closed;

  /**
   * Creates a cursor that has yet to be started.
   *
   * @param source null if the message cannot be read again; the cursor closes it
   * @param onSent runs on the event loop when the socket has taken the whole message
   */
  public MessageCursor(
      ResponseWriter writer, ConnectionMemory memory, @Nullable Source source, Runnable onSent) {
    this.writer = writer;
    this.memory = memory;
    this.source = source;
    this.onSent = onSent;
    this.heldBytes = memory.newCharge();
  }

  /**
   * Starts sending.
   *
   * @param first the first bytes, with the header. They must be the whole message if there is no
   *     source, or if the call has several responses.
   * @param size the size of the whole message
   */
  public void start(ByteString first, long size) {
    remainingBytes = size;
    sizeOnWire = first.size() == size ? writer.sizer().applyAsLong(List.of(first)) : size;
    offset = Math.min(HEAD_BYTES, first.size());
    head = ByteString.copyFrom(first.substring(0, offset).toByteArray());
    if (source == null) {
      held = first;
      heldBytes.set(first.size());
    } else {
      heldBytes.set(source.heapBytes());
      cached = cache(first);
    }
    memory.execute(this::sendNext);
  }

  private ResponseCache.Entry cache(ByteString bytes) {
    return memory.cache(bytes, () -> memory.execute(this::onEvicted));
  }

  /** Lets the connection's other responses be read while this client takes nothing. */
  private void onEvicted() {
    if (!reading) {
      endTurn();
    }
  }

  private void sendNext() {
    if (closed) {
      return;
    }
    if (remainingBytes == 0) {
      onSent.run();
      return;
    }
    int room = writer.room(this::sendNext);
    if (room == 0) {
      return;
    }
    boolean blocked = room == ResponseWriter.BLOCKED_BYTES;
    List<ByteString> part = new ArrayList<>(2);
    if (head != null) {
      writer.startMessage(sizeOnWire);
      part.add(head);
      room -= head.size();
      remainingBytes -= head.size();
      head = null;
    }
    ByteString bytes = cached == null ? held : cached.get();
    if (bytes != null && offset < bytes.size()) {
      int size = Math.min(room, bytes.size() - offset);
      part.add(bytes.substring(offset, offset + size));
      offset += size;
      memory.downloadedBytes += size;
      remainingBytes -= size;
    }
    if (part.isEmpty()) {
      read();
      return;
    }
    writer.addPart(part, remainingBytes == 0);
    // Unlike a task, a timer lets the event loop serve its other connections first.
    writer.send(() -> memory.schedule(this::sendNext, 0));
    if (remainingBytes == 0) {
      release();
    } else if (blocked) {
      endTurn(); // the connection can serve others meanwhile
    }
    writer.flush();
  }

  /**
   * Reads more. The responses of a connection take turns, because they would evict each other if
   * all were read and sent together.
   */
  private void read() {
    dropCached();
    endTurn();
    reading = true;
    if (source != null && source.sorts()) {
      startRead(); // with a turn, it could keep the list waiting whose memory it waits for
      return;
    }
    long bytes = Math.min(remainingBytes, MemoryPool.MAX_PART_BYTES);
    turn = memory.reads().newTicket(memory, bytes, this::startRead);
    if (turn.enter()) {
      startRead();
    }
  }

  private void startRead() {
    if (source != null && !closed) {
      source.read(
          remainingBytes,
          bytes -> {
            ResponseCache.Entry entry = cache(bytes);
            memory.execute(() -> onRead(entry));
          });
    }
  }

  private void onRead(ResponseCache.Entry entry) {
    reading = false;
    cached = entry;
    offset = 0;
    if (closed) {
      dropCached();
    }
    sendNext();
  }

  /**
   * Has the client repeat a read that has failed in the middle of this closed message.
   *
   * @param sendStatus runs on the event loop afterwards
   */
  public void refuse(Runnable sendStatus) {
    memory.execute(() -> {
      if (source != null) { // a message without one may be the response to any write
        writer.refuse();
      }
      sendStatus.run();
    });
  }

  /** Stops sending, and releases everything. */
  public void close() {
    closed = true;
    memory.execute(this::release);
  }

  private void release() {
    held = ByteString.EMPTY;
    heldBytes.release();
    dropCached();
    endTurn();
    if (source != null) {
      source.close();
    }
  }

  private void dropCached() {
    if (cached != null) {
      cached.remove();
      cached = null;
    }
  }

  private void endTurn() {
    if (turn != null) {
      turn.end();
      turn = null;
    }
  }
}
