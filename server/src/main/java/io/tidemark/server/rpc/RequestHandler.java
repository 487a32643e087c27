package io.tidemark.server.rpc;

/** Answers calls with one request message. Thread: called on an event loop; must not block. */
@FunctionalInterface
public interface RequestHandler<Q> {
  /** Answers now or later, from any thread. An exception ends the call with an unknown error. */
  void handle(Q request, Responder responder);
}
