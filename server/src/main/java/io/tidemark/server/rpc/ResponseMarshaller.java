package io.tidemark.server.rpc;

import com.google.protobuf.ByteString;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;

/** Marshals the messages that gRPC sends whole. Large ones take a {@code ResponseWriter}. */
final class ResponseMarshaller implements MethodDescriptor.Marshaller<ByteString> {
  @Override
  public InputStream stream(ByteString message) {
    return new MessageInputStream(message.toByteArray());
  }

  @Override
  public ByteString parse(InputStream stream) {
    try {
      return ByteString.readFrom(stream);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** gRPC would copy a stream that is not {@link Drainable} through a new buffer of 8 KiB. */
  private static final class MessageInputStream extends ByteArrayInputStream
      implements KnownLength, Drainable {
    MessageInputStream(byte[] message) {
      super(message);
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
      return (int) transferTo(target);
    }
  }
}
