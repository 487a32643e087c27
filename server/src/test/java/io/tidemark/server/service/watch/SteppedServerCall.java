package io.tidemark.server.service.watch;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.RawRequest;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A call as the transport shows it: ready while little is unwritten, which it writes in a later
 * task of the loop, as far as the client reads.
 */
final class SteppedServerCall extends ServerCall<RawRequest, CompositeMessage> {
  /** What all calls of a test have in network buffers. */
  static final class Buffers {
    long bytes;
    long highest;
  }

  final List<WatchResponse> received = new ArrayList<>();
  private final SteppedEventLoop loop;
  private final Attributes connection;
  private final Buffers buffers;
  private ServerCall.Listener<RawRequest> listener = new Listener<>() {};
  private int readyBytes = 32 * 1024;
  private long unwritten;
  private boolean over;
  private @Nullable ByteString endless;
  private int wanted;
  private boolean delivers;
  boolean reads = true;
  @Nullable Error failure;
  @Nullable Status end;

  SteppedServerCall(SteppedEventLoop loop, Attributes connection, Buffers buffers) {
    this.loop = loop;
    this.connection = connection;
    this.buffers = buffers;
  }

  void heardBy(ServerCall.Listener<RawRequest> by) {
    listener = by;
    by.onReady();
  }

  void create(String key) {
    ByteString request =
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build())
            .build()
            .toByteString();
    listener.onMessage(new RawRequest(request, 0));
  }

  /** The client has sent this request without end: it comes whenever another one is wanted. */
  void flood(WatchRequest request) {
    endless = request.toByteString();
    deliver();
  }

  private void deliver() {
    if (endless != null && !delivers) {
      delivers = true;
      while (wanted > 0) {
        wanted--;
        listener.onMessage(new RawRequest(endless, 0));
      }
      delivers = false;
    }
  }

  /** Revisions of the events that came. */
  List<Long> events() {
    return received.stream()
        .flatMap(response -> response.getEventsList().stream())
        .map(event -> event.getKv().getModRevision())
        .toList();
  }

  /** The client reads what it has left unread. */
  void readAgain() {
    reads = true;
    write();
  }

  /** The connection is gone. */
  void cut() {
    over = true;
    free();
    listener.onCancel();
  }

  private void write() {
    if (reads && !over) {
      boolean wasReady = isReady();
      free();
      if (!wasReady) {
        listener.onReady();
      }
    }
  }

  private void free() {
    buffers.bytes -= unwritten;
    unwritten = 0;
  }

  @Override
  public void request(int count) {
    wanted += count;
    deliver();
  }

  @Override
  public void sendHeaders(Metadata headers) {}

  @Override
  public void sendMessage(CompositeMessage message) {
    Error thrown = failure;
    if (thrown != null) {
      close(Status.CANCELLED, new Metadata());
      throw thrown;
    }
    try {
      received.add(WatchResponse.parseFrom(message.joined()));
    } catch (InvalidProtocolBufferException broken) {
      throw new AssertionError(broken);
    }
    unwritten += message.size();
    buffers.bytes += message.size();
    buffers.highest = Math.max(buffers.highest, buffers.bytes);
    loop.execute(this::write);
  }

  @Override
  public boolean isReady() {
    return end == null && unwritten < readyBytes;
  }

  @Override
  public void setOnReadyThreshold(int bytes) {
    readyBytes = bytes;
  }

  @Override
  public void close(Status status, Metadata trailers) {
    if (end != null) {
      throw new IllegalStateException("call already closed");
    }
    end = status;
  }

  @Override
  public boolean isCancelled() {
    return over;
  }

  @Override
  public Attributes getAttributes() {
    return connection;
  }

  @Override
  public MethodDescriptor<RawRequest, CompositeMessage> getMethodDescriptor() {
    throw new UnsupportedOperationException();
  }
}
