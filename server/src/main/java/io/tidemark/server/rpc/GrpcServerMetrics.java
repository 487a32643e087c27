package io.tidemark.server.rpc;

import static io.tidemark.common.metrics.LabeledMetric.counters;

import com.codahale.metrics.Counter;
import com.codahale.metrics.MetricRegistry;
import com.google.common.base.CaseFormat;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.tidemark.common.metrics.BucketHistogram;
import io.tidemark.common.metrics.LabeledMetric;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Records gRPC call metrics under the names that etcd exports ({@code grpc_server_*}). The series
 * of every method start at 0, because dashboards subtract one series from another. Thread-safe.
 */
public final class GrpcServerMetrics extends ServerStreamTracer.Factory {
  /** Distinguishes the errors that this member generates from transport errors. */
  private static final String ETCD_ERROR_PREFIX = "etcdserver: ";

  private static final Metadata.Key<String> CLIENT_VERSION =
      Metadata.Key.of("client-api-version", Metadata.ASCII_STRING_MARSHALLER);
  private static final Pattern VERSION = Pattern.compile("\\d{1,2}\\.\\d{1,3}");

  /**
   * Maximum number of client API versions that get their own time series, because clients choose
   * the value. Further versions are counted as "unknown".
   */
  private static final int MAX_CLIENT_VERSIONS = 50;

  private static final String UNKNOWN = "unknown";
  private static final double NANOS_PER_SECOND = 1e9;

  private final MetricRegistry registry;
  private final boolean histogramsEnabled;
  private final Counter receivedBytes;
  private final Counter sentBytes;
  private final Map<String, MethodMetrics> byMethod = new ConcurrentHashMap<>();
  private final Map<String, ClientVersionMetrics> byClientVersion = new ConcurrentHashMap<>();

  /**
   * Creates the metrics in {@code registry}.
   *
   * @param histogramsEnabled whether to record handling time histograms
   */
  public GrpcServerMetrics(MetricRegistry registry, boolean histogramsEnabled) {
    this.registry = registry;
    this.histogramsEnabled = histogramsEnabled;
    receivedBytes = registry.counter("etcd_network_client_grpc_received_bytes_total");
    sentBytes = registry.counter("etcd_network_client_grpc_sent_bytes_total");
    byClientVersion.put(UNKNOWN, new ClientVersionMetrics(UNKNOWN));
  }

  void register(MethodDescriptor<?, ?> method) {
    byMethod.put(method.getFullMethodName(), new MethodMetrics(method));
  }

  /**
   * Records the start of a call.
   *
   * @return the call's metrics, or null if the method is not registered
   */
  public @Nullable CallMetrics startCall(String methodName, Metadata headers) {
    MethodMetrics methodMetrics = byMethod.get(methodName);
    if (methodMetrics == null) {
      return null;
    }
    ClientVersionMetrics versionMetrics = forClientVersion(headers.get(CLIENT_VERSION));
    (methodMetrics.unary ? versionMetrics.unary : versionMetrics.stream).inc();
    methodMetrics.started.inc();
    return new CallMetrics(methodMetrics);
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String methodName, Metadata headers) {
    CallMetrics callMetrics = startCall(methodName, headers);
    return callMetrics == null ? new ServerStreamTracer() {} : callMetrics;
  }

  /** Records responses that a {@code ResponseWriter} writes, which gRPC does not see. */
  public void onMessagesWritten(String methodName, int messages, long bytes) {
    Objects.requireNonNull(byMethod.get(methodName)).sent.inc(messages);
    sentBytes.inc(bytes);
  }

  private ClientVersionMetrics forClientVersion(@Nullable String version) {
    ClientVersionMetrics versionMetrics = byClientVersion.get(version == null ? UNKNOWN : version);
    if (versionMetrics != null) {
      return versionMetrics;
    }
    String label =
        version != null
                && byClientVersion.size() < MAX_CLIENT_VERSIONS
                && VERSION.matcher(version).matches()
            ? version
            : UNKNOWN;
    return byClientVersion.computeIfAbsent(label, ClientVersionMetrics::new);
  }

  private final class ClientVersionMetrics {
    final Counter unary;
    final Counter stream;

    ClientVersionMetrics(String version) {
      LabeledMetric<Counter> requests =
          counters(registry, "etcd_server_client_requests_total", "type", "client_api_version");
      unary = requests.labels("unary", version);
      stream = requests.labels("stream", version);
    }
  }

  private final class MethodMetrics {
    final boolean unary;
    final Counter started;
    final Counter received;
    final Counter sent;
    final Map<Status.Code, Counter> handled = new EnumMap<>(Status.Code.class);
    final @Nullable BucketHistogram handlingSeconds;

    MethodMetrics(MethodDescriptor<?, ?> method) {
      unary = method.getType() == MethodDescriptor.MethodType.UNARY;
      String service = Objects.requireNonNull(method.getServiceName());
      String name = Objects.requireNonNull(method.getBareMethodName());
      String type = typeLabel(method.getType());
      String[] labels = {"grpc_service", "grpc_method", "grpc_type"};
      started = counters(registry, "grpc_server_started_total", labels).labels(service, name, type);
      received =
          counters(registry, "grpc_server_msg_received_total", labels).labels(service, name, type);
      sent = counters(registry, "grpc_server_msg_sent_total", labels).labels(service, name, type);
      LabeledMetric<Counter> byCode =
          counters(
              registry,
              "grpc_server_handled_total",
              "grpc_service",
              "grpc_method",
              "grpc_type",
              "grpc_code");
      for (Status.Code code : Status.Code.values()) {
        handled.put(code, byCode.labels(service, name, type, codeLabel(code)));
      }
      handlingSeconds =
          histogramsEnabled
              ? LabeledMetric.getOrRegister(
                      registry,
                      "grpc_server_handling_seconds",
                      () -> BucketHistogram.exponential(0.001, 2, 14),
                      labels)
                  .labels(service, name, type)
              : null;
    }
  }

  private static String typeLabel(MethodDescriptor.MethodType type) {
    return switch (type) {
      case UNARY, UNKNOWN -> "unary";
      case CLIENT_STREAMING -> "client_stream";
      case SERVER_STREAMING -> "server_stream";
      case BIDI_STREAMING -> "bidi_stream";
    };
  }

  /**
   * Returns Go's spelling of a status code, such as {@code OK}, {@code Canceled} or {@code
   * InvalidArgument}.
   */
  private static String codeLabel(Status.Code code) {
    return switch (code) {
      case OK -> "OK";
      case CANCELLED -> "Canceled";
      default -> CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, code.name());
    };
  }

  /** Records the metrics of one call. Thread-safe. */
  public final class CallMetrics extends ServerStreamTracer {
    private final MethodMetrics methodMetrics;
    private final long startNanos = System.nanoTime();

    private CallMetrics(MethodMetrics methodMetrics) {
      this.methodMetrics = methodMetrics;
    }

    @Override
    public void inboundMessage(int sequence) {
      methodMetrics.received.inc();
    }

    @Override
    public void outboundMessage(int sequence) {
      methodMetrics.sent.inc();
    }

    @Override
    public void inboundWireSize(long bytes) {
      receivedBytes.inc(bytes);
    }

    @Override
    public void outboundWireSize(long bytes) {
      sentBytes.inc(bytes);
    }

    /**
     * Counts a client's disconnect, which the transport reports as UNAVAILABLE, as a cancellation.
     * Watches usually end this way, and etcd's alerting rules would count them as failures.
     */
    @Override
    public void streamClosed(Status status) {
      boolean disconnected =
          status.getCode() == Status.Code.UNAVAILABLE
              && !String.valueOf(status.getDescription()).startsWith(ETCD_ERROR_PREFIX);
      onClosed(disconnected ? Status.CANCELLED : status);
    }

    /** Records the call's final status. Must be called once, as the last event of the call. */
    public void onClosed(Status status) {
      Counter handled = methodMetrics.handled.get(status.getCode());
      if (handled != null) {
        handled.inc();
      }
      if (methodMetrics.handlingSeconds != null) {
        methodMetrics.handlingSeconds.observe((System.nanoTime() - startNanos) / NANOS_PER_SECOND);
      }
    }
  }
}
