package io.tidemark.server.transport;

/** What an address takes. */
enum ListenerMode {
  /** gRPC and HTTP; each request is routed by its content type. */
  BOTH,
  /** gRPC; whoever sends something else hears so in gRPC's way, or is cut off. */
  GRPC,
  /** Pages over HTTP/1.1 or HTTP/2; a gRPC call is a path that isn't there. */
  HTTP
}
