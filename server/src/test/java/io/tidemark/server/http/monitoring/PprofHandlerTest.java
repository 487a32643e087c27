package io.tidemark.server.http.monitoring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.tidemark.server.http.HttpRequestContext;
import io.tidemark.server.http.HttpRouter;
import io.tidemark.server.http.ServerHttpRequest;
import io.tidemark.server.http.ServerHttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("slow")
class PprofHandlerTest {
  private final PprofHandler debugHandler = new PprofHandler("m");
  private final HttpRouter router = new HttpRouter();

  PprofHandlerTest() {
    debugHandler.register(router);
  }

  @AfterEach
  void close() {
    debugHandler.close();
  }

  private CompletableFuture<ServerHttpResponse> sendAsync(
      String method, String path, Map<String, List<String>> query) {
    ServerHttpRequest request =
        new ServerHttpRequest(
            method, path, query, Map.of(), ByteString.EMPTY, HttpRequestContext.detached());
    return router.handle(request).toCompletableFuture();
  }

  private ServerHttpResponse get(String path, Map<String, List<String>> query) throws Exception {
    return sendAsync("GET", path, query).get(30, TimeUnit.SECONDS);
  }

  private static String statusAndBody(ServerHttpResponse response) {
    return response.status() + " " + response.body().toStringUtf8();
  }

  @Test
  void goroutineEndpointReturnsThreadDump() throws Exception {
    String text = statusAndBody(get("/debug/pprof/goroutine", Map.of()));
    String own = '"' + Thread.currentThread().getName() + '"';
    assertTrue(text.startsWith("200 ") && text.contains(own), text);
    assertTrue(text.contains("PprofHandlerTest.goroutineEndpointReturnsThreadDump"), text);
  }

  @Test
  void heapEndpointReturnsClassHistogram() throws Exception {
    for (Map<String, List<String>> query :
        List.<Map<String, List<String>>>of(Map.of(), Map.of("gc", List.of("1")))) {
      String text = statusAndBody(get("/debug/pprof/heap", query));
      assertTrue(text.startsWith("200 ") && text.contains(" java.lang.String "), text);
    }
  }

  @Test
  void indexListsEndpoints() throws Exception {
    String text = statusAndBody(get("/debug/pprof/", Map.of()));
    assertEquals(text, statusAndBody(get("/debug/pprof", Map.of())));
    assertTrue(text.startsWith("200 goroutine "), text);
    assertEquals("404 404 page not found\n", statusAndBody(get("/debug/pprof/cmdline", Map.of())));
    assertEquals(
        405, sendAsync("POST", "/debug/pprof/heap", Map.of()).get(30, TimeUnit.SECONDS).status());
  }

  /**
   * Concurrent requests are rejected, and the recording has no events that could expose secrets.
   */
  @Test
  void profileContainsOnlySamplingEvents(@TempDir Path directory) throws Exception {
    CompletableFuture<ServerHttpResponse> profile =
        sendAsync("GET", "/debug/pprof/profile", Map.of("seconds", List.of("1")));
    assertEquals(
        "503 another profile is in progress\n",
        statusAndBody(get("/debug/pprof/goroutine", Map.of())));
    ServerHttpResponse response = profile.get(30, TimeUnit.SECONDS);
    assertEquals(200, response.status());
    Path file = directory.resolve("profile.jfr");
    Files.write(file, response.body().toByteArray());
    List<RecordedEvent> events = RecordingFile.readAllEvents(file);
    Set<String> types =
        events.stream().map(event -> event.getEventType().getName()).collect(Collectors.toSet());
    assertTrue(types.contains("jdk.CPULoad"), types::toString);
    types.removeAll(
        Set.of(
            "jdk.ExecutionSample",
            "jdk.NativeMethodSample",
            "jdk.ObjectAllocationSample",
            "jdk.JavaMonitorEnter",
            "jdk.ThreadPark",
            "jdk.FileForce",
            "jdk.GarbageCollection",
            "jdk.GCPhasePause",
            "jdk.CPULoad",
            "jdk.ThreadCPULoad"));
    assertEquals(Set.of(), types);
    assertEquals(200, get("/debug/pprof/heap", Map.of()).status());
  }

  @Test
  void rejectsOutOfRangeSeconds() throws Exception {
    for (String seconds : List.of("0", "301", "-1", "x")) {
      assertEquals(
          "400 seconds must be a number from 1 to 300\n",
          statusAndBody(get("/debug/pprof/profile", Map.of("seconds", List.of(seconds)))));
    }
  }
}
