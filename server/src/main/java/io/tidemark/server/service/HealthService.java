package io.tidemark.server.service;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Status;
import io.tidemark.api.healthpb.HealthCheckRequest;
import io.tidemark.api.healthpb.HealthCheckResponse;
import io.tidemark.api.healthpb.HealthCheckResponse.ServingStatus;
import io.tidemark.api.healthpb.HealthGrpc;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.Responder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Holds this member's serving status, and implements {@code grpc.health.v1.Health}. As in etcd,
 * only the empty service name is supported. Thread-safe.
 */
public final class HealthService {
  @GuardedBy("this")
  private final List<Consumer<Boolean>> listeners = new ArrayList<>();

  @GuardedBy("this")
  private boolean serving;

  private synchronized boolean isServing() {
    return serving;
  }

  /** Sets the status. If it changed, notifies all listeners on the calling thread. */
  public void setServing(boolean value) {
    List<Consumer<Boolean>> snapshot;
    synchronized (this) {
      if (serving == value) {
        return;
      }
      serving = value;
      snapshot = List.copyOf(listeners);
    }
    snapshot.forEach(listener -> listener.accept(value));
  }

  /** Adds a listener for later changes, which must not block. */
  public synchronized void addListener(Consumer<Boolean> listener) {
    listeners.add(listener);
  }

  private synchronized void removeListener(Consumer<Boolean> listener) {
    listeners.remove(listener);
  }

  public void register(MethodRegistry methodRegistry) {
    methodRegistry
        .add(HealthGrpc.getCheckMethod(), this::check)
        .add(HealthGrpc.getWatchMethod(), this::watch);
  }

  private void check(HealthCheckRequest request, Responder responder) {
    if (request.getService().isEmpty()) {
      responder.sendAndClose(response(status(isServing())));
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
    responder.onDone(() -> removeListener(listener));
    addListener(listener);
    responder.sendMessage(response(status(isServing())));
  }

  private static ServingStatus status(boolean serving) {
    return serving ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
  }

  private static HealthCheckResponse response(ServingStatus status) {
    return HealthCheckResponse.newBuilder().setStatus(status).build();
  }
}
