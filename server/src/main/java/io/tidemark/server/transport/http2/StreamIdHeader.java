package io.tidemark.server.transport.http2;

import io.grpc.Metadata;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import java.util.Objects;

/** Passes a gRPC call's stream ID in its headers, because grpc-java does not expose it. */
final class StreamIdHeader {
  private static final AsciiString NAME = AsciiString.of("tidemark-stream-id");
  private static final Metadata.Key<String> KEY =
      Metadata.Key.of(NAME.toString(), Metadata.ASCII_STRING_MARSHALLER);

  private StreamIdHeader() {}

  static void add(Http2Headers headers, int streamId) {
    headers.add(NAME, AsciiString.of(Integer.toString(streamId)));
  }

  /** Returns the last value, so that clients cannot forge it. */
  static int get(Metadata headers) {
    return Integer.parseInt(Objects.requireNonNull(headers.get(KEY)));
  }
}
