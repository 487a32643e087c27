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

/** Hands a reply to the transport, which copies it once into its buffers. */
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

  /** grpc-java drains it; reading byte by byte happens only under compression. */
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
