package io.tidemark.server.http.gateway;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.tidemark.server.rpc.MethodRegistry;

/**
 * The gRPC method that a gateway path maps to.
 *
 * @param method the full gRPC method name
 * @param clientStreaming whether the body may contain several requests
 * @param serverStreaming whether the HTTP response has one line per response message
 * @param requestPrototype the default instance of the request type
 * @param responsePrototype the default instance of the response type
 */
record GatewayRoute(
    String method,
    boolean clientStreaming,
    boolean serverStreaming,
    Message requestPrototype,
    Message responsePrototype) {

  static GatewayRoute of(MethodDescriptor<?, ?> method) {
    return new GatewayRoute(
        method.getFullMethodName(),
        !method.getType().clientSendsOneMessage(),
        !method.getType().serverSendsOneMessage(),
        MethodRegistry.prototype(method.getRequestMarshaller()),
        MethodRegistry.prototype(method.getResponseMarshaller()));
  }
}
