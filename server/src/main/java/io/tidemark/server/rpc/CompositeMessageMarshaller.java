package io.tidemark.server.rpc;

import com.google.protobuf.ByteString;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import org.jspecify.annotations.Nullable;

/** Marshals a {@link CompositeMessage} with a single copy, into the transport's buffers. */
final class CompositeMessageMarshaller implements MethodDescriptor.Marshaller<CompositeMessage> {
  @Override
  public InputStream stream(CompositeMessage message) {
    return new MessageInputStream(message);
  }

  @Override
  public CompositeMessage parse(InputStream stream) {
    try {
      return CompositeMessage.of(ByteString.readFrom(stream));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * grpc-java normally calls {@code drainTo}. The {@code read} methods are used only with
   * compression.
   */
  private static final class MessageInputStream extends InputStream
      implements KnownLength, Drainable {
    private @Nullable CompositeMessage message;
    private @Nullable InputStream buffered;

    MessageInputStream(CompositeMessage message) {
      this.message = message;
    }

    @Override
    public int available() throws IOException {
      return message != null ? message.size() : buffered == null ? 0 : buffered.available();
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
      if (message == null) {
        return buffered == null ? 0 : Math.toIntExact(buffered.transferTo(target));
      }
      int size = message.size();
      message.writeTo(target);
      message = null;
      return size;
    }

    @Override
    public int read() throws IOException {
      return bufferedStream().read();
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
      return bufferedStream().read(target, offset, length);
    }

    private InputStream bufferedStream() throws IOException {
      if (buffered == null) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        drainTo(all);
        buffered = new ByteArrayInputStream(all.toByteArray());
      }
      return buffered;
    }
  }
}
