package io.tidemark.server.http.gateway;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import java.util.Objects;

/**
 * Where a path leads.
 *
 * @param method full gRPC name
 * @param clientStreaming whether the body may hold several requests
 * @param serverStreaming whether the answer is one line per reply
 * @param requestPrototype an empty request
 * @param responsePrototype an empty reply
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
        prototype(method.getRequestMarshaller()),
        prototype(method.getResponseMarshaller()));
  }

  private static Message prototype(MethodDescriptor.Marshaller<?> marshaller) {
    if (marshaller instanceof PrototypeMarshaller<?> generated) {
      return (Message) Objects.requireNonNull(generated.getMessagePrototype());
    }
    throw new IllegalArgumentException("not a method of generated code");
  }
}
