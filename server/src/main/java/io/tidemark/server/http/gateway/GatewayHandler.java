package io.tidemark.server.http.gateway;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.tidemark.server.http.HttpHandler;
import io.tidemark.server.http.HttpRouter;
import io.tidemark.server.http.ServerHttpRequest;
import io.tidemark.server.http.ServerHttpResponse;
import io.tidemark.server.http.StreamingBody;
import io.tidemark.server.http.WebSocket;
import io.tidemark.server.rpc.CallAttributes;
import io.tidemark.server.rpc.MethodRegistry;
import io.tidemark.server.rpc.RawRequest;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The JSON gateway, the counterpart of etcd's grpc-gateway. Serves etcd's API under {@code /v3/}
 * and the legacy {@code /v3beta/}, and the console's API under {@code /console/api/}. May be called
 * from any event loop.
 */
public record GatewayHandler(MethodRegistry methodRegistry) implements HttpHandler {
  private static final Logger LOG = LoggerFactory.getLogger(GatewayHandler.class);
  private static final Map<String, Map<String, GatewayRoute>> ROUTES_BY_PREFIX =
      Map.of(
          "/v3/", GatewayRoutes.ETCD,
          "/v3beta/", GatewayRoutes.ETCD,
          "/console/api/", GatewayRoutes.CONSOLE);

  /** Registers etcd's API and the console's. */
  public void register(HttpRouter router) {
    ROUTES_BY_PREFIX.keySet().forEach(prefix -> router.add(prefix, this));
  }

  public void registerWithoutConsole(HttpRouter router) {
    router.add("/v3/", this).add("/v3beta/", this);
  }

  @Override
  public CompletionStage<ServerHttpResponse> handle(ServerHttpRequest request) {
    if (request.path().startsWith("/v3") && WebSocketHandshake.isRequested(request.headers())) {
      return CompletableFuture.completedFuture(
          WebSocketHandshake.respond(request, socket -> serveWebSocket(request, socket)));
    }
    return call(request, null);
  }

  /**
   * Serves a WebSocket as a POST whose body consists of the client's messages. Each response line
   * is sent as one message.
   */
  private void serveWebSocket(ServerHttpRequest upgrade, WebSocket socket) {
    ServerHttpRequest post =
        new ServerHttpRequest(
            "POST",
            upgrade.path(),
            upgrade.query(),
            WebSocketHandshake.callHeaders(upgrade.headers()),
            ByteString.EMPTY,
            upgrade.context());
    Executor eventLoop = CallAttributes.eventLoop(upgrade.context().attributes());
    var unused =
        call(post, socket)
            .thenAcceptAsync(
                response -> {
                  StreamingBody lines = response.streamingBody();
                  if (lines != null) {
                    lines.start(socket);
                  } else {
                    socket.write(response.body(), true, () -> {});
                    socket.end();
                  }
                },
                eventLoop)
            .exceptionally(failure -> {
              LOG.warn("HTTP request failed", failure);
              eventLoop.execute(socket::end);
              return null;
            });
  }

  private CompletionStage<ServerHttpResponse> call(
      ServerHttpRequest request, @Nullable WebSocket socket) {
    GatewayRoute gatewayRoute = findRoute(request.path());
    if (gatewayRoute == null) {
      return errorResponse(Status.NOT_FOUND.withDescription("Not Found"));
    }
    if (!request.method().equals("POST")) {
      return errorResponse(Status.UNIMPLEMENTED.withDescription("Method Not Allowed"));
    }
    ServerMethodDefinition<RawRequest, ByteString> method =
        methodRegistry.find(gatewayRoute.method());
    if (method == null) {
      return errorResponse(
          Status.UNIMPLEMENTED.withDescription("Method not found: " + gatewayRoute.method()));
    }
    try {
      JsonRequestReader requestReader =
          new JsonRequestReader(
              gatewayRoute, request.body(), socket, methodRegistry.maxMessageBytes());
      long timeout = GatewayHeaders.timeoutNanos(request.headers());
      Metadata headers = GatewayHeaders.toMetadata(request.headers());
      GatewayCall call =
          new GatewayCall(
              gatewayRoute,
              method.getMethodDescriptor(),
              request.context(),
              requestReader,
              methodRegistry.grpcMetrics().startCall(gatewayRoute.method(), headers));
      if (socket != null) {
        socket.onMessage(call::deliverRequests);
      }

      call.start(method.getServerCallHandler(), headers, timeout);
      return call.response();
    } catch (BadRequestException e) {
      return errorResponse(Status.INVALID_ARGUMENT.withDescription(e.getMessage()));
    }
  }

  private static @Nullable GatewayRoute findRoute(String path) {
    for (var entry : ROUTES_BY_PREFIX.entrySet()) {
      if (path.startsWith(entry.getKey())) {
        return entry.getValue().get(path.substring(entry.getKey().length()));
      }
    }
    return null;
  }

  private static CompletionStage<ServerHttpResponse> errorResponse(Status status) {
    return CompletableFuture.completedFuture(JsonErrors.unaryError(status));
  }
}
