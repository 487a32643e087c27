package io.tidemark.server.rpc;

/** Handles a unary or server-streaming RPC. Called on an event loop; must not block. */
@FunctionalInterface
public interface RequestHandler<ReqT> {
  /**
   * Handles the request. The response may be sent later, from any thread. If this method throws,
   * the call fails with UNKNOWN.
   */
  void handle(ReqT request, Responder responder);
}
