package io.tidemark.clusterconfig.model;

/**
 * OpenTelemetry tracing settings.
 *
 * @param address the collector's OTLP/gRPC endpoint as {@code host:port}
 * @param serviceName the resource attribute {@code service.name}
 * @param instanceId the resource attribute {@code service.instance.id}; empty to omit it
 * @param samplesPerMillion how many of a million requests without a parent span are traced
 */
public record TracingConfig(
    String address, String serviceName, String instanceId, int samplesPerMillion) {}
