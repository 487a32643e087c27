package io.tidemark.server.service.watch;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.WatchCancelRequest;
import io.tidemark.api.etcdserverpb.WatchCreateRequest;
import io.tidemark.api.etcdserverpb.WatchRequest;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.RawRequest;
import io.tidemark.server.testing.RecordingWriter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A fake call that models the transport's flow control. A flush writes its buffered bytes if the
 * client is reading.
 */
final class SteppedServerCall extends ServerCall<RawRequest, ByteString> {
  /** Tracks the bytes that all calls of a test hold in network buffers. */
  static final class Buffers {
    long bytes;
    long peakBytes;
  }

  final List<WatchResponse> received = new ArrayList<>();
  final Attributes connection;
  private final Buffers buffers;
  private ServerCall.Listener<RawRequest> listener = new Listener<>() {};
  private Runnable onWritten = () -> {};
  private long unwritten;
  private boolean canceled;
  private @Nullable ByteString repeatedRequest;
  private int requested;
  private boolean delivering;
  int writes;
  boolean clientReading = true;
  @Nullable Error failure;
  @Nullable Status closeStatus;

  SteppedServerCall(Attributes connection, Buffers buffers) {

    this.connection = connection;
    this.buffers = buffers;
  }

  void setListener(ServerCall.Listener<RawRequest> newListener) {
    listener = newListener;
    newListener.onReady();
  }

  void create(String key) {
    ByteString request =
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build())
            .build()
            .toByteString();
    listener.onMessage(new RawRequest(request, 0, false));
  }

  void cancelAndHalfClose() {
    WatchRequest cancel =
        WatchRequest.newBuilder().setCancelRequest(WatchCancelRequest.getDefaultInstance()).build();
    listener.onMessage(new RawRequest(cancel.toByteString(), 0, false));
    listener.onHalfClose();
  }

  /** Delivers the same request every time the server requests another message. */
  void flood(WatchRequest request) {
    repeatedRequest = request.toByteString();
    deliver();
  }

  private void deliver() {
    if (repeatedRequest != null && !delivering) {
      delivering = true;
      while (requested > 0) {
        requested--;
        listener.onMessage(new RawRequest(repeatedRequest, 0, false));
      }
      delivering = false;
    }
  }

  /** Returns the revisions of the received events. */
  List<Long> events() {
    return received.stream()
        .flatMap(response -> response.getEventsList().stream())
        .map(event -> event.getKv().getModRevision())
        .toList();
  }

  /** Makes the client read again, starting with its buffered responses. */
  void resumeReading() {
    clientReading = true;
    flush();
  }

  /** Simulates the loss of the connection. */
  void disconnect() {
    canceled = true;
    releaseBuffers();
    listener.onCancel();
  }

  void flush() {
    if (clientReading && !canceled && unwritten > 0) {
      releaseBuffers();
      onWritten.run();
    }
  }

  private final class Writer extends RecordingWriter {
    @Override
    protected void onMessage(ByteString whole) {
      sendMessage(whole);
    }

    @Override
    public void send(Runnable written) {
      writes++;
      onWritten = written;
      unwritten += addedBytes;
      buffers.bytes += addedBytes;
      buffers.peakBytes = Math.max(buffers.peakBytes, buffers.bytes);
      addedBytes = 0;
    }

    @Override
    public void flush() {
      SteppedServerCall.this.flush();
    }
  }

  private void releaseBuffers() {
    buffers.bytes -= unwritten;
    unwritten = 0;
  }

  @Override
  public void request(int count) {
    requested += count;
    deliver();
  }

  @Override
  public void sendHeaders(Metadata headers) {}

  @Override
  public void sendMessage(ByteString message) {
    Error thrown = failure;
    if (thrown != null) {
      close(Status.CANCELLED, new Metadata());
      throw thrown;
    }
    try {
      received.add(WatchResponse.parseFrom(message));
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  @Override
  public void close(Status status, Metadata trailers) {
    if (closeStatus != null) {
      throw new IllegalStateException("call already closed");
    }
    closeStatus = status;
  }

  @Override
  public boolean isCancelled() {
    return canceled;
  }

  @Override
  public Attributes getAttributes() {
    return connection.toBuilder()
        .set(CallAttributes.RESPONSE_WRITER, headers -> new Writer())
        .build();
  }

  @Override
  public MethodDescriptor<RawRequest, ByteString> getMethodDescriptor() {
    throw new UnsupportedOperationException();
  }
}
