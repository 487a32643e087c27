package io.tidemark.server.rpc;

import com.google.common.io.ByteStreams;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Codec;
import io.grpc.Decompressor;
import io.grpc.DecompressorRegistry;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.PutRequest;
import io.tidemark.api.etcdserverpb.TxnRequest;
import io.tidemark.common.memory.MessageParser;
import io.tidemark.server.rpc.MethodRegistry.InvalidMessageException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.zip.GZIPInputStream;

/**
 * Reads the requests of all methods. As gRPC's marshaller, it only copies the bytes, so that a
 * request is decompressed and parsed when there is memory for it, and so that errors have etcd's
 * status. Thread-safe.
 */
public final class RequestParser implements MethodDescriptor.Marshaller<RawRequest> {
  /** Makes gRPC accept gzip, but leave the decompression to this class. */
  public static final DecompressorRegistry DECOMPRESSORS =
      DecompressorRegistry.emptyInstance()
          .with(Codec.Identity.NONE, false)
          .with(
              new Decompressor() {
                @Override
                public String getMessageEncoding() {
                  return "gzip";
                }

                @Override
                public InputStream decompress(InputStream compressed) {
                  return compressed;
                }
              },
              true);

  private final int maxBytes;
  private final long maxGrowthBytes;

  RequestParser(int maxBytes, long maxGrowthBytes) {
    this.maxBytes = maxBytes;
    this.maxGrowthBytes = maxGrowthBytes;
  }

  @Override
  public InputStream stream(RawRequest rawRequest) {
    return rawRequest.bytes().newInput();
  }

  @Override
  public RawRequest parse(InputStream stream) {
    try {
      int size = stream.available();
      if (size > maxBytes) {
        return new RawRequest(ByteString.EMPTY, size, false);
      }
      byte[] bytes = new byte[size];
      ByteStreams.readFully(stream, bytes);
      // gRPC declares the length to be known unless the message went through a decompressor.
      return new RawRequest(
          UnsafeByteOperations.unsafeWrap(bytes), 0, !(stream instanceof KnownLength));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Parses a request that {@link #heapBytes} has accepted. */
  <T extends Message> T parse(RawRequest request, T prototype) throws InvalidMessageException {
    try {
      ByteString bytes = decompress(request);
      if (prototype instanceof PutRequest || prototype instanceof TxnRequest) {
        // The values share the request's array, unless that would also retain discarded fields.
        CodedInputStream input = bytes.newCodedInput();
        input.enableAliasing(true);
        T message = MessageParser.parse(prototype, input);
        if (message.getSerializedSize() >= bytes.size() - bytes.size() / 16) {
          return message;
        }
      }
      return MessageParser.parse(prototype, bytes.newCodedInput());
    } catch (IOException e) {
      throw new InvalidMessageException(RpcStatus.malformed(String.valueOf(e.getMessage())));
    }
  }

  /** Returns the heap of a request that {@link #decompressionBytes} has accepted, or rejects it. */
  long heapBytes(RawRequest request, Message prototype) throws InvalidMessageException {
    try {
      ByteString message = decompress(request);
      long bytes = MessageParser.heapBytes(prototype, message);
      if (bytes - message.size() > maxGrowthBytes) {
        boolean txn = prototype instanceof TxnRequest;
        throw new InvalidMessageException(
            RpcStatus.of(txn ? EtcdError.TOO_MANY_OPS : EtcdError.REQUEST_TOO_LARGE));
      }
      return bytes;
    } catch (IOException e) {
      throw new InvalidMessageException(RpcStatus.malformed(String.valueOf(e.getMessage())));
    }
  }

  /** Returns by how much a request grows when it is decompressed, and rejects an oversize one. */
  int decompressionBytes(RawRequest request) throws InvalidMessageException {
    if (request.size() > maxBytes) {
      throw new InvalidMessageException(RpcStatus.tooLarge(request.size(), maxBytes));
    }
    return request.size() - request.bytes().size();
  }

  private static ByteString decompress(RawRequest request) throws IOException {
    if (!request.compressed()) {
      return request.bytes();
    }
    try (InputStream gzip = new GZIPInputStream(request.bytes().newInput())) {
      byte[] bytes = new byte[request.size()];
      if (gzip.readNBytes(bytes, 0, bytes.length) < bytes.length || gzip.read() >= 0) {
        throw new IOException("the gzip trailer declares another size than that of the message");
      }
      return UnsafeByteOperations.unsafeWrap(bytes);
    }
  }
}
