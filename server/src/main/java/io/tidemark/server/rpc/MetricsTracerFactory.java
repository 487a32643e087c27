package io.tidemark.server.rpc;

import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;

/** Tells {@link GrpcServerMetrics} about the calls that come over the wire. Thread-safe. */
public final class MetricsTracerFactory extends ServerStreamTracer.Factory {
  /** Every error of this member's own making begins so. */
  private static final String OWN_ERROR = "etcdserver: ";

  private final GrpcServerMetrics tallies;

  public MetricsTracerFactory(GrpcServerMetrics tallies) {
    this.tallies = tallies;
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String fullMethodName, Metadata headers) {
    GrpcServerMetrics.CallMetrics call = tallies.begin(fullMethodName, headers);
    return call == null ? new ServerStreamTracer() {} : new Tracer(call);
  }

  /**
   * Whether the client's connection ended first, which the transport reports as if the server had
   * been unavailable. Watches end like that as a rule, and etcd's alerts would take it for
   * failures.
   */
  private static boolean isVanished(Status status) {
    String description = status.getDescription();
    return status.getCode() == Status.Code.UNAVAILABLE
        && (description == null || !description.startsWith(OWN_ERROR));
  }

  private static final class Tracer extends ServerStreamTracer {
    private final GrpcServerMetrics.CallMetrics call;

    Tracer(GrpcServerMetrics.CallMetrics call) {
      this.call = call;
    }

    @Override
    public void inboundMessage(int sequence) {
      call.receivedMessage();
    }

    @Override
    public void outboundMessage(int sequence) {
      call.sentMessage();
    }

    @Override
    public void inboundWireSize(long bytes) {
      call.receivedBytes(bytes);
    }

    @Override
    public void outboundWireSize(long bytes) {
      call.sentBytes(bytes);
    }

    @Override
    public void streamClosed(Status status) {
      call.ended(isVanished(status) ? Status.CANCELLED : status);
    }
  }
}
