package io.tidemark.raftcore.transport;

import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.Status;
import io.tidemark.common.memory.MessageParser;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ref.WeakReference;
import java.util.Objects;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;

/**
 * Parses Ratis's messages with {@link MessageParser}, because the generated marshallers keep
 * unknown fields. Like those, it copies the fields out of a reused buffer, so that a cached log
 * entry does not retain its whole request. Thread-safe.
 */
public final class RaftMarshaller<T> implements Marshaller<T> {
  private static final ThreadLocal<WeakReference<byte[]>> BUFFERS =
      ThreadLocal.withInitial(() -> new WeakReference<>(new byte[0]));

  private final PrototypeMarshaller<T> generated;

  private RaftMarshaller(Marshaller<T> generated) {
    this.generated = (PrototypeMarshaller<T>) generated;
  }

  /** Returns a method with its generated marshallers replaced, if it has such. */
  public static <Q, R> MethodDescriptor<Q, R> applyTo(MethodDescriptor<Q, R> method) {
    return method.getRequestMarshaller() instanceof PrototypeMarshaller
        ? method.toBuilder(
                new RaftMarshaller<>(method.getRequestMarshaller()),
                new RaftMarshaller<>(method.getResponseMarshaller()))
            .build()
        : method;
  }

  @Override
  public InputStream stream(T message) {
    return generated.stream(message);
  }

  @Override
  public T parse(InputStream stream) {
    try {
      ByteString bytes = read(stream);
      Message prototype = (Message) Objects.requireNonNull(generated.getMessagePrototype());
      Message message = MessageParser.parse(prototype, bytes.newCodedInput());
      if (message instanceof AppendEntriesRequestProto request) {
        message = RaftRpcHeaders.restoreLeaderHistory(request, bytes.newCodedInput());
      }
      return generated.getMessageClass().cast(message);
    } catch (IOException e) {
      throw Status.INTERNAL
          .withDescription("malformed Raft message")
          .withCause(e)
          .asRuntimeException();
    }
  }

  /** The result is valid until the next call on this thread. */
  private static ByteString read(InputStream stream) throws IOException {
    if (!(stream instanceof KnownLength)) {
      return UnsafeByteOperations.unsafeWrap(stream.readAllBytes()); // a compressed message
    }
    int length = stream.available();
    byte[] buffer = BUFFERS.get().get();
    if (buffer == null || buffer.length < length) {
      buffer = new byte[length];
      BUFFERS.set(new WeakReference<>(buffer));
    }
    ByteStreams.readFully(stream, buffer, 0, length);
    return UnsafeByteOperations.unsafeWrap(buffer, 0, length);
  }
}
