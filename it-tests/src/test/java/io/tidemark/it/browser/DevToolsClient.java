package io.tidemark.it.browser;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.tidemark.tools.process.TimeoutScale;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A Chrome DevTools Protocol client on one WebSocket. Matches responses to requests by ID and
 * collects events.
 *
 * <p>Requests must be sent from a single thread; responses arrive on the WebSocket's thread.
 */
final class DevToolsClient implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final Map<Integer, CompletableFuture<JsonObject>> pendingRequests =
      new ConcurrentHashMap<>();
  private final List<JsonObject> events = new CopyOnWriteArrayList<>();
  private final AtomicInteger ids = new AtomicInteger();
  private final WebSocket socket;

  DevToolsClient(URI address) {
    this.socket =
        HttpClient.newHttpClient()
            .newWebSocketBuilder()
            .buildAsync(address, new MessageListener())
            .join();
  }

  /** Sends a request and blocks until its result arrives. */
  JsonObject call(String method, JsonObject parameters) {
    int id = ids.incrementAndGet();
    CompletableFuture<JsonObject> response = new CompletableFuture<>();
    pendingRequests.put(id, response);
    JsonObject request = new JsonObject();
    request.addProperty("id", id);
    request.addProperty("method", method);
    request.add("params", parameters);
    socket.sendText(request.toString(), true).join();
    JsonObject message = await(method, response);
    if (message.has("error")) {
      throw new AssertionError(method + ": " + message.get("error"));
    }
    return message.getAsJsonObject("result");
  }

  /** Returns the parameters of all events received so far with the given method name. */
  List<JsonObject> events(String method) {
    return events.stream()
        .filter(event -> event.get("method").getAsString().equals(method))
        .map(event -> event.getAsJsonObject("params"))
        .toList();
  }

  private static JsonObject await(String method, CompletableFuture<JsonObject> response) {
    try {
      return response.get(TimeoutScale.scale(TIMEOUT).toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException | ExecutionException e) {
      throw new AssertionError("no response from the browser to " + method, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while waiting for " + method, e);
    }
  }

  @Override
  public void close() {
    socket.abort();
  }

  private void onMessage(String text) {
    JsonObject message = JsonParser.parseString(text).getAsJsonObject();
    if (!message.has("id")) {
      events.add(message);
      return;
    }
    CompletableFuture<JsonObject> pending = pendingRequests.remove(message.get("id").getAsInt());
    if (pending != null) {
      pending.complete(message);
    }
  }

  /** Reassembles fragmented WebSocket messages. */
  private final class MessageListener implements WebSocket.Listener {
    private final StringBuilder buffer = new StringBuilder();

    @Override
    public CompletionStage<?> onText(WebSocket from, CharSequence fragment, boolean last) {
      buffer.append(fragment);
      if (last) {
        String text = buffer.toString();
        buffer.setLength(0);
        onMessage(text);
      }
      from.request(1);
      return CompletableFuture.completedFuture(null);
    }
  }
}
