package io.tidemark.server.rpc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/**
 * Takes a request over as bytes. An oversize one becomes a {@link RawRequest} that says so, since
 * an exception thrown here would reach the client as an unknown error.
 */
final class RawRequestMarshaller implements MethodDescriptor.Marshaller<RawRequest> {
  private final int maxBytes;

  RawRequestMarshaller(int maxBytes) {
    this.maxBytes = maxBytes;
  }

  @Override
  public InputStream stream(RawRequest rawRequest) {
    return rawRequest.bytes().newInput();
  }

  @Override
  public RawRequest parse(InputStream stream) {
    try {
      if (stream instanceof KnownLength) {
        int size = stream.available();
        return size > maxBytes ? oversize(size) : wrap(readExactly(size, stream));
      }
      byte[] bytes = stream.readNBytes(maxBytes + 1);
      return bytes.length > maxBytes ? oversize(bytes.length) : wrap(bytes);
    } catch (StatusRuntimeException decompressedTooLarge) {
      return oversize(maxBytes + 1);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** {@code readNBytes(size)} would gather pieces of 16 kB first and copy them together. */
  private static byte[] readExactly(int size, InputStream stream) throws IOException {
    byte[] bytes = new byte[size];
    if (stream.readNBytes(bytes, 0, size) != size) {
      throw new EOFException("a message shorter than its transport said");
    }
    return bytes;
  }

  private static RawRequest wrap(byte[] bytes) {
    // Nobody else holds the array.
    return new RawRequest(UnsafeByteOperations.unsafeWrap(bytes), 0);
  }

  private static RawRequest oversize(int size) {
    return new RawRequest(ByteString.EMPTY, size);
  }
}
