package io.tidemark.raftcore.ratis.workaround;

import java.util.List;
import java.util.function.Consumer;
import org.apache.ratis.thirdparty.io.grpc.InternalConfigurator;
import org.apache.ratis.thirdparty.io.grpc.InternalConfiguratorRegistry;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Configures the channels that Ratis builds. Ratis has no hook for this, so this class uses an
 * internal API of gRPC that applies to all channels of Ratis's shaded gRPC in this JVM.
 */
public final class GrpcChannelConfigurator implements InternalConfigurator {
  private static final Logger LOG = LoggerFactory.getLogger(GrpcChannelConfigurator.class);

  private final Consumer<ManagedChannelBuilder<?>> configuration;

  private GrpcChannelConfigurator(Consumer<ManagedChannelBuilder<?>> configuration) {
    this.configuration = configuration;
  }

  /** Installs the configuration. Must be called once, before the first channel is built. */
  public static void install(Consumer<ManagedChannelBuilder<?>> configuration) {
    try {
      InternalConfiguratorRegistry.setConfigurators(
          List.of(new GrpcChannelConfigurator(configuration)));
    } catch (IllegalStateException e) {
      LOG.atInfo()
          .addKeyValue("error", e.toString())
          .log(
              "gRPC channel configurators are already set; peer responses are handled on a separate thread");
    }
  }

  @Override
  public void configureChannelBuilder(ManagedChannelBuilder<?> builder) {
    configuration.accept(builder);
  }

  /**
   * Returns the Netty builder behind the transport-independent builder that the configuration
   * receives. It is still being constructed, so only its Netty options may be set immediately.
   */
  public static NettyChannelBuilder nettyBuilder(ManagedChannelBuilder<?> builder) {
    Object transportFactoryBuilder =
        RatisReflection.getField(builder, "clientTransportFactoryBuilder");
    return (NettyChannelBuilder) RatisReflection.getField(transportFactoryBuilder, "this$0");
  }
}
