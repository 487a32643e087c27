package io.tidemark.server.service;

import io.grpc.Status;
import io.tidemark.api.healthpb.HealthCheckRequest;
import io.tidemark.api.healthpb.HealthCheckResponse;
import io.tidemark.api.healthpb.HealthCheckResponse.ServingStatus;
import io.tidemark.api.healthpb.HealthGrpc;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import java.util.function.Consumer;

/**
 * Implements {@code grpc.health.v1.Health}. As in etcd, only the empty service name is supported.
 */
public record HealthService(ServingState servingState) {

  public void register(MethodRegistry methodRegistry) {
    methodRegistry
        .add(HealthGrpc.getCheckMethod(), this::check)
        .add(HealthGrpc.getWatchMethod(), this::watch);
  }

  private void check(HealthCheckRequest request, Responder responder) {
    if (request.getService().isEmpty()) {
      responder.sendAndClose(response(status(servingState.isServing())));
    } else {
      responder.fail(Status.NOT_FOUND.withDescription("unknown service"));
    }
  }

  private void watch(HealthCheckRequest request, Responder responder) {
    if (!request.getService().isEmpty()) {
      responder.sendMessage(response(ServingStatus.SERVICE_UNKNOWN));
      return;
    }
    Consumer<Boolean> listener = value -> responder.sendMessage(response(status(value)));
    responder.setOnDoneHandler(() -> servingState.removeListener(listener));
    servingState.addListener(listener);
    responder.sendMessage(response(status(servingState.isServing())));
  }

  private static ServingStatus status(boolean serving) {
    return serving ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
  }

  private static CompositeMessage response(ServingStatus status) {
    return CompositeMessage.of(HealthCheckResponse.newBuilder().setStatus(status).build());
  }
}
