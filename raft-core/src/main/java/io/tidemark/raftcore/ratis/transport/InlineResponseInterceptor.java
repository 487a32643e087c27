package io.tidemark.raftcore.ratis.transport;

import io.tidemark.raftcore.ratis.election.VoteLogInterceptor;
import io.tidemark.raftcore.ratis.workaround.GrpcChannelConfigurator;
import io.tidemark.raftcore.ratis.workaround.TcpUserTimeout;
import java.util.concurrent.Executor;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.FastThreadLocalThread;

/**
 * Handles responses on the critical path of writes and reads inline, on the event loop, to avoid
 * the thread switch that Ratis's channels would make. This is the client side of {@link
 * InlineCallExecutorSupplier}.
 *
 * <p>Callbacks that gRPC raises on the calling thread, such as a connection failure, go to a pool
 * instead. Ratis's appender does not expect a stream to fail while it is being opened, and would
 * wait on the dead stream forever.
 */
final class InlineResponseInterceptor implements ClientInterceptor, Executor {
  private final Executor pool = InlineCallExecutorSupplier.newCachedPool("tidemark-peer-replies");

  /**
   * Installs the global channel configurator. Must be called once, before the first channel is
   * built.
   */
  static void install() {
    InlineResponseInterceptor interceptor = new InlineResponseInterceptor();
    GrpcChannelConfigurator.install(
        builder -> {
          builder.intercept(
              interceptor, new VoteLogInterceptor(), TimelineInterceptor.forRaftCalls());
          TcpUserTimeout.configure(builder);
          SchemeRedirectInterceptor.install(builder);
        });
  }

  @Override
  public <ReqT, RespT> ClientCall<ReqT, RespT> interceptCall(
      MethodDescriptor<ReqT, RespT> method, CallOptions options, Channel next) {
    // The responses of a read replica wait for a lock that is held during compression. They must
    // stay off the event loop, which also receives the acknowledgements of voters.
    boolean inline = InlineCallExecutorSupplier.isInline(method) && options.getCompressor() == null;
    return next.newCall(method, inline ? options.withExecutor(this) : options);
  }

  @Override
  public void execute(Runnable task) {
    if (Thread.currentThread() instanceof FastThreadLocalThread) {
      task.run();
    } else {
      pool.execute(task);
    }
  }
}
