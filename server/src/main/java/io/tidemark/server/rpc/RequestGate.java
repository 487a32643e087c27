package io.tidemark.server.rpc;

import com.google.protobuf.Message;

/** Can reject or delay a call with a single request, after the {@link CallFilter} has passed it. */
public interface RequestGate {
  /** Passes every call on at once. */
  RequestGate OPEN =
      new RequestGate() {
        @Override
        public <ReqT extends Message> void handle(
            String method, ReqT request, Responder responder, RequestHandler<ReqT> next) {
          next.handle(request, responder);
        }
      };

  /**
   * Fails the call, or passes it to {@code next} on its event loop. Called there; must not block.
   *
   * @param method the full gRPC method name
   */
  <ReqT extends Message> void handle(
      String method, ReqT request, Responder responder, RequestHandler<ReqT> next);
}
