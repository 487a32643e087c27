package io.tidemark.raftcore.peer;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.tidemark.common.memory.MessageParser;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;

/**
 * Parses a peer message with fewer copies than gRPC's own marshaller, and without unknown fields. A
 * malformed message fails the call with INTERNAL.
 */
final class ProtoMarshaller<T extends Message> implements MethodDescriptor.Marshaller<T> {
  private final T prototype;
  private final MethodDescriptor.Marshaller<T> generated;

  ProtoMarshaller(T prototype) {
    this.prototype = prototype;
    this.generated = ProtoUtils.marshaller(prototype);
  }

  @Override
  public InputStream stream(T message) {
    return generated.stream(message);
  }

  @Override
  public T parse(InputStream stream) {
    try {
      // An uncompressed message is fully available. Reading with a known length avoids
      // intermediate buffers.
      byte[] bytes = new byte[stream.available()];
      if (stream.readNBytes(bytes, 0, bytes.length) != bytes.length || stream.read() != -1) {
        throw new EOFException("message length differs from the length reported by the transport");
      }
      return parse(this, UnsafeByteOperations.unsafeWrap(bytes));
    } catch (IOException e) {
      throw malformed(e);
    }
  }

  /**
   * Parses a message with the marshaller of one of the {@link PeerRpcMethods}. Its {@code bytes}
   * fields share the input's array, so a forwarded proposal is not copied.
   */
  static <T extends Message> T parse(MethodDescriptor.Marshaller<T> marshaller, ByteString bytes) {
    CodedInputStream input = bytes.newCodedInput();
    input.enableAliasing(true);
    try {
      return MessageParser.parse(((ProtoMarshaller<T>) marshaller).prototype, input);
    } catch (IOException e) {
      throw malformed(e);
    }
  }

  private static StatusRuntimeException malformed(IOException cause) {
    return Status.INTERNAL
        .withDescription("malformed peer message")
        .withCause(cause)
        .asRuntimeException();
  }
}
