package io.tidemark.server.http.gateway;

import io.grpc.Metadata;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.tidemark.server.http.HttpHandler;
import io.tidemark.server.http.HttpRouter;
import io.tidemark.server.http.ServerHttpRequest;
import io.tidemark.server.http.ServerHttpResponse;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.CompositeMessage;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RawRequest;
import io.tidemark.server.rpc.ReadinessGate;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Everything under {@code /v3/}, and under the older {@code /v3beta/}; and what the console asks,
 * under {@code /console/api/}. Any event loop.
 */
public final class GatewayHandler implements HttpHandler {
  private static final long READY_TIMEOUT_SECONDS = 7;
  private static final GatewayRoutes ETCD = GatewayRoutes.ofEtcd();
  private static final Map<String, GatewayRoutes> BY_PREFIX =
      Map.of("/v3/", ETCD, "/v3beta/", ETCD, "/console/api/", GatewayRoutes.ofConsole());

  private final MethodRegistry methods;
  private final Executor heavy;

  /**
   * A gateway to these methods.
   *
   * @param heavy where large replies are turned into JSON
   */
  public GatewayHandler(MethodRegistry methods, Executor heavy) {
    this.methods = methods;
    this.heavy = heavy;
  }

  public void register(HttpRouter pages) {
    BY_PREFIX.keySet().forEach(prefix -> pages.add(prefix, this));
  }

  @Override
  public CompletionStage<ServerHttpResponse> answer(ServerHttpRequest question) {
    GatewayRoute route = route(question.path());
    if (route == null) {
      return refused(Status.NOT_FOUND.withDescription("Not Found"));
    }
    if (!question.method().equals("POST")) {
      return refused(Status.UNIMPLEMENTED.withDescription("Method Not Allowed"));
    }
    ServerMethodDefinition<RawRequest, CompositeMessage> method = methods.find(route.method());
    if (method == null) {
      return refused(Status.UNIMPLEMENTED.withDescription("Method not found: " + route.method()));
    }
    return methods.readiness().isOpen()
        ? call(route, method, question)
        : callWhenReady(route, method, question);
  }

  /** Waits for a starting member, for as long as a write waits for a leader. */
  private CompletionStage<ServerHttpResponse> callWhenReady(
      GatewayRoute route,
      ServerMethodDefinition<RawRequest, CompositeMessage> method,
      ServerHttpRequest question) {
    CompletableFuture<Boolean> ready = new CompletableFuture<>();
    Runnable waiter = () -> ready.complete(true);
    methods.readiness().whenOpen(waiter);
    return ready
        .completeOnTimeout(false, READY_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .whenComplete((open, failure) -> methods.readiness().cancel(waiter))
        .thenComposeAsync(
            open ->
                open
                    ? call(route, method, question)
                    : refused(Status.UNAVAILABLE.withDescription(ReadinessGate.NOT_READY)),
            CallAttributes.of(question.caller().attributes()));
  }

  private CompletionStage<ServerHttpResponse> call(
      GatewayRoute route,
      ServerMethodDefinition<RawRequest, CompositeMessage> method,
      ServerHttpRequest question) {
    try {
      JsonRequestReader requests =
          new JsonRequestReader(route, question.body(), methods.messageBytesMax());
      long timeout = GatewayHeaders.timeoutNanos(question.headers());
      GatewayCall call =
          new GatewayCall(route, method.getMethodDescriptor(), question.caller(), requests, heavy);
      Metadata headers = GatewayHeaders.metadata(question.headers());
      call.countedBy(methods.tallies().begin(route.method(), headers));
      call.start(method.getServerCallHandler(), headers, timeout);
      return call.answer();
    } catch (BadRequestException e) {
      return refused(Status.INVALID_ARGUMENT.withDescription(e.text()));
    }
  }

  private static @Nullable GatewayRoute route(String path) {
    for (Map.Entry<String, GatewayRoutes> entry : BY_PREFIX.entrySet()) {
      if (path.startsWith(entry.getKey())) {
        return entry.getValue().find(path.substring(entry.getKey().length()));
      }
    }
    return null;
  }

  private static CompletionStage<ServerHttpResponse> refused(Status status) {
    return CompletableFuture.completedFuture(JsonErrors.answer(status));
  }
}
