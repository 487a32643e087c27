package io.tidemark.server.transport.http2;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;

/** The protocols that a listener serves. */
public enum ListenerMode {
  /** gRPC and HTTP; each request is routed by its content type. */
  BOTH,
  /** gRPC only. Other HTTP/2 requests get a gRPC error, and HTTP/1.1 connections are closed. */
  GRPC,
  /** HTTP/1.1 and HTTP/2 requests only. A gRPC call is treated as a request for an unknown path. */
  HTTP;

  static final AsciiString GRPC_CONTENT_TYPE = AsciiString.cached("application/grpc");

  /**
   * Returns whether a request is routed to gRPC. Uses the case-sensitive rule of etcd's TLS
   * listener; gRPC then rejects content type suffixes that do not start with {@code +} or {@code
   * ;}.
   */
  boolean isGrpc(Http2Headers headers) {
    CharSequence contentType = headers.get(HttpHeaderNames.CONTENT_TYPE);
    return this != HTTP
        && contentType != null
        && AsciiString.contains(contentType, GRPC_CONTENT_TYPE);
  }
}
