package io.tidemark.tools.bench.runner;

import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.tidemark.tools.bench.client.BenchEndpoint;
import io.tidemark.tools.bench.client.BenchTarget;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;

/** Starts a gRPC server with fake services on an ephemeral loopback port. */
final class LoopbackServer {
  private LoopbackServer() {}

  static Server start(BindableService... services) throws IOException {
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0)).directExecutor();
    for (BindableService service : services) {
      builder.addService(service);
    }
    return builder.build().start();
  }

  /** Returns the benchmark target for {@code server}. */
  static BenchTarget target(Server server) {
    return BenchTarget.of(List.of(new BenchEndpoint("127.0.0.1", server.getPort())));
  }
}
