package io.tidemark.server.transport;

/** The protocols that a listener serves. */
enum ListenerMode {
  /** gRPC and HTTP; each request is routed by its content type. */
  BOTH,
  /** gRPC only. Other HTTP/2 requests get a gRPC error, and HTTP/1.1 connections are closed. */
  GRPC,
  /** HTTP/1.1 and HTTP/2 requests only. A gRPC call is treated as a request for an unknown path. */
  HTTP
}
