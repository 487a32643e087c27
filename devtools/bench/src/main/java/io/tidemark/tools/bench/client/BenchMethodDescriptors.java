package io.tidemark.tools.bench.client;

import com.google.protobuf.MessageLite;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;

/**
 * The gRPC method descriptors of the benchmarks. To save client CPU time, responses are returned as
 * raw bytes or discarded.
 */
public final class BenchMethodDescriptors {
  private static final byte[] EMPTY = new byte[0];

  /** Discards the response. */
  public static final MethodDescriptor<MessageLite, byte[]> PUT =
      method(KVGrpc.getPutMethod(), new ResponseMarshaller(false));

  /** Discards the response. */
  public static final MethodDescriptor<MessageLite, byte[]> RANGE_DISCARDING =
      method(KVGrpc.getRangeMethod(), new ResponseMarshaller(false));

  public static final MethodDescriptor<MessageLite, byte[]> RANGE_WITH_RESPONSE =
      method(KVGrpc.getRangeMethod(), new ResponseMarshaller(true));

  public static final MethodDescriptor<MessageLite, byte[]> TXN =
      method(KVGrpc.getTxnMethod(), new ResponseMarshaller(true));

  /** Discards the response. */
  public static final MethodDescriptor<MessageLite, byte[]> COMPACT =
      method(KVGrpc.getCompactMethod(), new ResponseMarshaller(false));

  public static final MethodDescriptor<MessageLite, byte[]> WATCH =
      method(WatchGrpc.getWatchMethod(), new ResponseMarshaller(true));

  private BenchMethodDescriptors() {}

  private static MethodDescriptor<MessageLite, byte[]> method(
      MethodDescriptor<?, ?> template, ResponseMarshaller responseMarshaller) {
    MethodType type = template.getType();
    return MethodDescriptor.newBuilder(new RequestMarshaller(), responseMarshaller)
        .setFullMethodName(template.getFullMethodName())
        .setType(type)
        .build();
  }

  private static final class RequestMarshaller implements MethodDescriptor.Marshaller<MessageLite> {
    @Override
    public InputStream stream(MessageLite value) {
      return new DrainableInputStream(value.toByteArray());
    }

    @Override
    public MessageLite parse(InputStream stream) {
      throw new UnsupportedOperationException("a client does not parse requests");
    }
  }

  private static final class ResponseMarshaller implements MethodDescriptor.Marshaller<byte[]> {
    private final boolean keepBytes;

    ResponseMarshaller(boolean keepBytes) {
      this.keepBytes = keepBytes;
    }

    @Override
    public InputStream stream(byte[] value) {
      throw new UnsupportedOperationException("a client does not send responses");
    }

    @Override
    public byte[] parse(InputStream stream) {
      if (!keepBytes) {
        return EMPTY;
      }
      try {
        // readNBytes(int) would copy a large response twice.
        byte[] bytes = new byte[stream.available()];
        stream.readNBytes(bytes, 0, bytes.length);
        return bytes;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** A stream that gRPC drains in one write instead of through a copy buffer. */
  private static final class DrainableInputStream extends ByteArrayInputStream
      implements Drainable, KnownLength {
    DrainableInputStream(byte[] bytes) {
      super(bytes);
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
      int length = count - pos;
      target.write(buf, pos, length);
      pos = count;
      return length;
    }
  }
}
