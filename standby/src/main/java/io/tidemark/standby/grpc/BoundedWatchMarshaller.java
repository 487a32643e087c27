package io.tidemark.standby.grpc;

import com.google.protobuf.CodedInputStream;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.tidemark.api.etcdserverpb.WatchResponse;
import io.tidemark.standby.cluster.SourceWatch;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;

/**
 * Parses a watch response, unless its events would take more heap than a number of bytes. A parsed
 * deletion is ten times as large as its message. Thread-safe.
 */
record BoundedWatchMarshaller(int maxBytes) implements MethodDescriptor.Marshaller<WatchResponse> {
  private static final int EVENT_OVERHEAD_BYTES = 256;

  /** Returns whether a stream has ended at this limit, or at gRPC's limit on a message. */
  static boolean isTooLarge(Status end) {
    return end.getCause() instanceof SourceWatch.Broken
        || (end.getCode() == Status.Code.RESOURCE_EXHAUSTED
            && Objects.toString(end.getDescription(), "").contains("max"));
  }

  @Override
  public WatchResponse parse(InputStream stream) {
    try {
      byte[] bytes = stream.readAllBytes();
      CodedInputStream fields = CodedInputStream.newInstance(bytes);
      for (int count = 0; !fields.isAtEnd(); count++) {
        if (count > maxBytes / EVENT_OVERHEAD_BYTES) {
          throw new SourceWatch.Broken("a response has too many events");
        }
        fields.skipField(fields.readTag());
      }
      return WatchResponse.parseFrom(bytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public InputStream stream(WatchResponse response) {
    return response.toByteString().newInput();
  }
}
