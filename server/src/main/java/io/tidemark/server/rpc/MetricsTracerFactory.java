package io.tidemark.server.rpc;

import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;

/**
 * Reports the calls that arrive through the gRPC transport to {@link GrpcServerMetrics}.
 * Thread-safe.
 */
public final class MetricsTracerFactory extends ServerStreamTracer.Factory {
  /** Distinguishes the errors that this member generates from transport errors. */
  private static final String ETCD_ERROR_PREFIX = "etcdserver: ";

  private final GrpcServerMetrics grpcMetrics;

  public MetricsTracerFactory(GrpcServerMetrics grpcMetrics) {
    this.grpcMetrics = grpcMetrics;
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
    GrpcServerMetrics.CallMetrics callMetrics = grpcMetrics.startCall(fullMethodName, headers);
    return callMetrics == null ? new ServerStreamTracer() {} : new Tracer(callMetrics);
  }

  /**
   * Returns whether the call ended because the client disconnected, which the transport reports as
   * UNAVAILABLE. Watches usually end this way, and etcd's alerting rules would count them as
   * failures.
   */
  private static boolean isClientDisconnect(Status status) {
    String description = status.getDescription();
    return status.getCode() == Status.Code.UNAVAILABLE
        && (description == null || !description.startsWith(ETCD_ERROR_PREFIX));
  }

  private static final class Tracer extends ServerStreamTracer {
    private final GrpcServerMetrics.CallMetrics callMetrics;

    Tracer(GrpcServerMetrics.CallMetrics callMetrics) {
      this.callMetrics = callMetrics;
    }

    @Override
    public void inboundMessage(int sequence) {
      callMetrics.onMessageReceived();
    }

    @Override
    public void outboundMessage(int sequence) {
      callMetrics.onMessageSent();
    }

    @Override
    public void inboundWireSize(long bytes) {
      callMetrics.onBytesReceived(bytes);
    }

    @Override
    public void outboundWireSize(long bytes) {
      callMetrics.onBytesSent(bytes);
    }

    @Override
    public void streamClosed(Status status) {
      callMetrics.onClosed(isClientDisconnect(status) ? Status.CANCELLED : status);
    }
  }
}
