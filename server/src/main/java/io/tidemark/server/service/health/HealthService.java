package io.tidemark.server.service.health;

import io.grpc.Status;
import io.tidemark.api.healthpb.HealthCheckRequest;
import io.tidemark.api.healthpb.HealthCheckResponse;
import io.tidemark.api.healthpb.HealthCheckResponse.ServingStatus;
import io.tidemark.api.healthpb.HealthGrpc;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import java.util.function.Consumer;

/** {@code grpc.health.v1.Health}; only the empty service name is known, as in etcd. */
public final class HealthService {
  private final ServingState serving;

  public HealthService(ServingState serving) {
    this.serving = serving;
  }

  public void register(MethodRegistry methods) {
    methods
        .add(HealthGrpc.getCheckMethod(), HealthCheckRequest.parser(), this::check)
        .add(HealthGrpc.getWatchMethod(), HealthCheckRequest.parser(), this::watch);
  }

  private void check(HealthCheckRequest request, Responder reply) {
    if (request.getService().isEmpty()) {
      reply.send(message(status(serving.now())));
    } else {
      reply.fail(Status.NOT_FOUND.withDescription("unknown service"));
    }
  }

  private void watch(HealthCheckRequest request, Responder reply) {
    if (!request.getService().isEmpty()) {
      reply.sendPart(message(ServingStatus.SERVICE_UNKNOWN));
      return;
    }
    Consumer<Boolean> listener = value -> reply.sendPart(message(status(value)));
    reply.whenOver(() -> serving.forget(listener));
    serving.listen(listener);
    reply.sendPart(message(status(serving.now())));
  }

  private static ServingStatus status(boolean serves) {
    return serves ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
  }

  private static CompositeMessage message(ServingStatus status) {
    return CompositeMessage.of(
        HealthCheckResponse.newBuilder().setStatus(status).build().toByteString());
  }
}
