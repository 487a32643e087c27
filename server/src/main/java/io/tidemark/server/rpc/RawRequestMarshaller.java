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
 * Reads a request as raw bytes. An oversize request is returned as a flagged {@link RawRequest},
 * because an exception thrown here would reach the client as UNKNOWN.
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

  /**
   * Avoids {@code readNBytes(size)}, which reads 16 kB chunks and then copies them into one array.
   */
  private static byte[] readExactly(int size, InputStream stream) throws IOException {
    byte[] bytes = new byte[size];
    if (stream.readNBytes(bytes, 0, size) != size) {
      throw new EOFException("request message is shorter than its declared length");
    }
    return bytes;
  }

  private static RawRequest wrap(byte[] bytes) {
    // Safe because the array is not shared.
    return new RawRequest(UnsafeByteOperations.unsafeWrap(bytes), 0);
  }

  private static RawRequest oversize(int size) {
    return new RawRequest(ByteString.EMPTY, size);
  }
}
