package io.tidemark.raftcore.ratis.transport;

import io.tidemark.raftcore.ratis.election.VoteLogInterceptor;
import io.tidemark.raftcore.ratis.workaround.TcpUserTimeout;
import java.util.List;
import java.util.concurrent.Executor;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.InternalConfigurator;
import org.apache.ratis.thirdparty.io.grpc.InternalConfiguratorRegistry;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.FastThreadLocalThread;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replies that every write or read waits for are handled on the network thread that reads them; see
 * {@link InlineCallExecutorSupplier}.
 *
 * <p>What gRPC says from a thread that is calling it, such as that there is no connection, goes to
 * a pool: Ratis's appender doesn't expect a stream to fail before it has it, and would wait for a
 * dead one for ever. Ratis builds its channels itself and has no setting for any of this. What is
 * arranged here holds for all channels of Ratis's own copy of gRPC in this JVM.
 */
final class InlineResponseInterceptor implements ClientInterceptor, Executor {
  private static final Logger LOG = LoggerFactory.getLogger(InlineResponseInterceptor.class);

  private final Executor pool = InlineCallExecutorSupplier.newCachedPool("tidemark-peer-replies");

  /** Once, before the first channel is built. */
  static void install() {
    InlineResponseInterceptor interceptor = new InlineResponseInterceptor();
    InternalConfigurator configurator =
        new InternalConfigurator() {
          @Override
          public void configureChannelBuilder(ManagedChannelBuilder<?> builder) {
            builder.intercept(interceptor, new VoteLogInterceptor());
            TcpUserTimeout.configure(builder);
            UnixSocketRedirectInterceptor.install(builder);
          }
        };
    try {
      InternalConfiguratorRegistry.setConfigurators(List.of(configurator));
    } catch (IllegalStateException e) {
      LOG.atInfo()
          .addKeyValue("error", e.toString())
          .log(
              "gRPC channel configurators are already set; peer responses are handled on a separate thread");
    }
  }

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    return next.newCall(
        method, InlineCallExecutorSupplier.isInline(method) ? options.withExecutor(this) : options);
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
