package io.tidemark.raftcore.peer;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;

/** Creates gRPC method descriptors whose requests and responses are byte arrays. */
final class ByteArrayMethodDescriptors {
  private static final MethodDescriptor.Marshaller<byte[]> BYTES = new ByteArrayMarshaller();

  private ByteArrayMethodDescriptors() {}

  static MethodDescriptor<byte[], byte[]> unary(String service, String method) {
    return of(MethodDescriptor.MethodType.UNARY, service, method);
  }

  static MethodDescriptor<byte[], byte[]> stream(String service, String method) {
    return of(MethodDescriptor.MethodType.BIDI_STREAMING, service, method);
  }

  private static MethodDescriptor<byte[], byte[]> of(
      MethodDescriptor.MethodType type, String service, String method) {
    return MethodDescriptor.<byte[], byte[]>newBuilder(BYTES, BYTES)
        .setType(type)
        .setFullMethodName(MethodDescriptor.generateFullMethodName(service, method))
        .build();
  }

  private static final class ByteArrayMarshaller implements MethodDescriptor.Marshaller<byte[]> {
    @Override
    public InputStream stream(byte[] value) {
      return new KnownLengthInputStream(value);
    }

    @Override
    public byte[] parse(InputStream stream) {
      try {
        // An uncompressed message is fully available. Reading with a known length avoids
        // intermediate buffers.
        byte[] bytes = new byte[stream.available()];
        if (stream.readNBytes(bytes, 0, bytes.length) != bytes.length || stream.read() != -1) {
          throw new EOFException(
              "message length differs from the length reported by the transport");
        }
        return bytes;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private static final class KnownLengthInputStream extends ByteArrayInputStream
      implements org.apache.ratis.thirdparty.io.grpc.KnownLength {
    KnownLengthInputStream(byte[] value) {
      super(value);
    }
  }
}
