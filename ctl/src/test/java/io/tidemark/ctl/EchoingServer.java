package io.tidemark.ctl;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.tidemark.api.etcdserverpb.AuthGrpc;
import io.tidemark.api.etcdserverpb.ClusterGrpc;
import io.tidemark.api.etcdserverpb.KVGrpc;
import io.tidemark.api.etcdserverpb.LeaseGrpc;
import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.WatchGrpc;
import io.tidemark.api.tidemarkpb.ConsoleGrpc;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;

/** A fake member that puts one text into every string and bytes field of every response. */
final class EchoingServer implements AutoCloseable {
  private static final int MAX_DEPTH = 5;

  private final String text;
  private final boolean fails;
  private final Server server;

  /** With {@code fails}, the text is the error of every call instead. */
  EchoingServer(String text, boolean fails) throws IOException {
    this.text = text;
    this.fails = fails;
    var builder = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0));
    for (ServiceDescriptor service :
        List.of(
            KVGrpc.getServiceDescriptor(),
            WatchGrpc.getServiceDescriptor(),
            LeaseGrpc.getServiceDescriptor(),
            AuthGrpc.getServiceDescriptor(),
            ClusterGrpc.getServiceDescriptor(),
            MaintenanceGrpc.getServiceDescriptor(),
            ConsoleGrpc.getServiceDescriptor())) {
      var definition = ServerServiceDefinition.builder(service);
      service.getMethods().forEach(method -> bind(definition, method));
      builder.addService(definition.build());
    }
    this.server = builder.build().start();
  }

  String endpoint() {
    return "127.0.0.1:" + server.getPort();
  }

  private <Q, R> void bind(ServerServiceDefinition.Builder service, MethodDescriptor<Q, R> method) {
    var marshaller = (MethodDescriptor.PrototypeMarshaller<R>) method.getResponseMarshaller();
    Message prototype = (Message) Objects.requireNonNull(marshaller.getMessagePrototype());
    service.addMethod(
        method,
        ServerCalls.asyncBidiStreamingCall((StreamObserver<R> responses) -> {
          if (fails) {
            responses.onError(
                Status.FAILED_PRECONDITION.withDescription(text).asRuntimeException());
          } else {
            responses.onNext(marshaller.getMessageClass().cast(fill(prototype.toBuilder(), 0)));
            responses.onCompleted();
          }
          return new StreamObserver<Q>() {
            @Override
            public void onNext(Q request) {}

            @Override
            public void onError(Throwable error) {}

            @Override
            public void onCompleted() {}
          };
        }));
  }

  private Message fill(Message.Builder message, int depth) {
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      // These would make a command continue, or replace the text with an error of its own.
      if (depth > MAX_DEPTH || field.getName().matches("cursor|compact_revision|next_.*")) {
        continue;
      }
      Object value =
          switch (field.getJavaType()) {
            case STRING -> text;
            case BYTE_STRING -> ByteString.copyFromUtf8(text);
            case MESSAGE -> fill(message.newBuilderForField(field), depth + 1);
            case LONG -> Long.valueOf(0xab);
            case BOOLEAN -> field.getName().equals("canceled");
            case ENUM -> field.getEnumType().getValues().get(0);
            default -> field.getDefaultValue();
          };
      message.setField(
          field, field.isRepeated() && !(value instanceof List) ? List.of(value) : value);
    }
    return message.build();
  }

  @Override
  public void close() {
    server.shutdownNow();
  }
}
