package io.tidemark.raftcore.ratis.workaround;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Empty;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import io.tidemark.common.net.ConnectionQuota;
import io.tidemark.common.net.SocketGroup;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests what the limiter assumes about gRPC. {@code PeerPortLimitsTest} tests its limits. */
final class PeerConnectionLimiterTest {
  private static final MethodDescriptor<Empty, Empty> METHOD =
      MethodDescriptor.newBuilder(
              ProtoUtils.marshaller(Empty.getDefaultInstance()),
              ProtoUtils.marshaller(Empty.getDefaultInstance()))
          .setFullMethodName("service/method")
          .setType(MethodDescriptor.MethodType.UNARY)
          .build();

  /** Otherwise the limiter could attribute the call to another connection. */
  @Test
  void grpcAsksForTheExecutorOfACallWhileItReadsItsHeaders() throws Exception {
    CompletableFuture<String> stack = new CompletableFuture<>();
    ServerCallExecutorSupplier executors =
        new ServerCallExecutorSupplier() {
          @Override
          public <Q, R> Executor getExecutor(ServerCall<Q, R> call, Metadata headers) {
            stack.complete(Arrays.toString(Thread.currentThread().getStackTrace()));
            return Runnable::run;
          }
        };
    var limiter =
        new PeerConnectionLimiter(
            listener -> Optional.empty(),
            new ConnectionQuota("peer", 4),
            UUID.randomUUID(),
            new SocketGroup());
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    Server server =
        limiter
            .install(NettyServerBuilder.forAddress(address))
            .addService(
                ServerServiceDefinition.builder("service")
                    .addMethod(METHOD, ServerCalls.asyncUnaryCall((request, response) -> {}))
                    .build())
            .directExecutor()
            .callExecutor(executors)
            .build()
            .start();
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(server.getListenSockets().get(0)).usePlaintext().build();
    try {
      var unused =
          ClientCalls.futureUnaryCall(
              channel.newCall(METHOD, CallOptions.DEFAULT), Empty.getDefaultInstance());
      String frames = stack.get(30, TimeUnit.SECONDS);
      assertTrue(frames.contains("FrameInspector.onHeadersRead"), frames);
    } finally {
      channel.shutdownNow();
      server.shutdownNow();
    }
  }
}
