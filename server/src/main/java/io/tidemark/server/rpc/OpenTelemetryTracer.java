package io.tidemark.server.rpc;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.exporter.otlp.trace.OtlpGrpcSpanExporter;
import io.opentelemetry.sdk.common.Clock;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.resources.ResourceBuilder;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.BatchSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.clusterconfig.model.TracingConfig;
import io.tidemark.common.concurrent.DaemonThreads;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Exports a server span for each sampled call, with a child span for each {@link CallStage}, over
 * OTLP/gRPC without TLS, as etcd does. A call is sampled if its W3C {@code traceparent} header says
 * so, and without that header at the configured rate.
 *
 * <p>Thread-safe. Spans wait in a queue of {@value #MAX_QUEUED_SPANS}; further ones are dropped, so
 * a slow collector delays no request.
 */
public final class OpenTelemetryTracer implements CallTracer, AutoCloseable {
  private static final int MAX_QUEUED_SPANS = 8192;
  private static final long FLUSH_TIMEOUT_MILLIS = 300;

  private static final TextMapGetter<Metadata> HEADERS =
      new TextMapGetter<>() {
        @Override
        @SuppressWarnings("deprecation") // still abstract
        public Iterable<String> keys(Metadata headers) {
          return headers.keys();
        }

        @Override
        public @Nullable String get(@Nullable Metadata headers, String name) {
          return headers == null
              ? null
              : headers.get(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER));
        }
      };

  private final SdkTracerProvider provider;
  private final Tracer tracer;

  /** Starts the export thread. The collector need not be reachable. */
  public OpenTelemetryTracer(TracingConfig config) {
    ResourceBuilder resource = Resource.builder().put("service.name", config.serviceName());
    if (!config.instanceId().isEmpty()) {
      resource.put("service.instance.id", config.instanceId());
    }
    // The executor logs failed exports, and JulBridge recognizes it by its name.
    SpanExporter exporter =
        OtlpGrpcSpanExporter.builder()
            .setEndpoint("http://" + config.address())
            .setExecutorService(DaemonThreads.cachedPool("tidemark-tracing"))
            .build();
    this.provider =
        SdkTracerProvider.builder()
            .setResource(resource.build())
            .setSampler(
                Sampler.parentBased(Sampler.traceIdRatioBased(config.samplesPerMillion() / 1e6)))
            .addSpanProcessor(
                BatchSpanProcessor.builder(exporter).setMaxQueueSize(MAX_QUEUED_SPANS).build())
            .build();
    this.tracer = provider.get("io.tidemark", TidemarkVersion.TIDEMARK);
  }

  @Override
  public CallTracer.@Nullable Trace start(MethodDescriptor<?, ?> method, Metadata headers) {
    long epochNanos = Clock.getDefault().now();
    long epochOffset = epochNanos - System.nanoTime();
    Span span =
        tracer
            .spanBuilder(method.getFullMethodName())
            .setParent(
                W3CTraceContextPropagator.getInstance().extract(Context.root(), headers, HEADERS))
            .setSpanKind(SpanKind.SERVER)
            .setStartTimestamp(epochNanos, TimeUnit.NANOSECONDS)
            .startSpan();
    if (!span.isRecording()) {
      return null;
    }
    span.setAttribute("rpc.system", "grpc")
        .setAttribute("rpc.service", String.valueOf(method.getServiceName()))
        .setAttribute("rpc.method", String.valueOf(method.getBareMethodName()));
    return new SampledTrace(tracer, span, epochOffset);
  }

  /** Waits briefly for the queued spans to be exported. */
  @Override
  public void close() {
    provider.shutdown().join(FLUSH_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
  }

  private record SampledTrace(Tracer tracer, Span span, long epochOffset)
      implements CallTracer.Trace {
    @Override
    public void addStage(CallStage stage, long startNanos, long endNanos) {
      tracer
          .spanBuilder(stage.toString())
          .setParent(Context.root().with(span))
          .setStartTimestamp(epochOffset + startNanos, TimeUnit.NANOSECONDS)
          .startSpan()
          .end(epochOffset + endNanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public void end(Status status, long endNanos) {
      span.setAttribute("rpc.grpc.status_code", status.getCode().value());
      if (!status.isOk()) {
        span.setStatus(StatusCode.ERROR, Objects.toString(status.getDescription(), ""));
      }
      span.end(epochOffset + endNanos, TimeUnit.NANOSECONDS);
    }
  }
}
