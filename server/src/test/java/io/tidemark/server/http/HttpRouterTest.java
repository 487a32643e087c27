package io.tidemark.server.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
final class HttpRouterTest {
  private static HttpHandler text(String text) {
    return request -> CompletableFuture.completedFuture(ServerHttpResponse.text(200, text));
  }

  private static String get(HttpRouter router, String path) {
    ServerHttpRequest request =
        new ServerHttpRequest(
            "GET", path, Map.of(), Map.of(), ByteString.EMPTY, HttpRequestContext.detached());
    ServerHttpResponse response = router.handle(request).toCompletableFuture().join();
    return response.status() + " " + response.body().toStringUtf8().strip();
  }

  @Test
  void theExactPathWinsThenTheLongestPrefix() {
    HttpRouter router =
        new HttpRouter()
            .add("/a", text("exact"))
            .add("/a/", text("below a"))
            .add("/a/bb/", text("below bb"));
    assertEquals("200 exact", get(router, "/a"));
    assertEquals("200 below a", get(router, "/a/"));
    assertEquals("200 below a", get(router, "/a/bb"));
    assertEquals("200 below bb", get(router, "/a/bb/"));
    assertEquals("200 below bb", get(router, "/a/bb/c"));
    assertEquals("200 below a", get(router, "/a/c/bb/"));
    assertEquals("404 404 page not found", get(router, "/b"));
    assertEquals("404 404 page not found", get(new HttpRouter(), "/"));
    assertEquals("200 all", get(new HttpRouter().add("/", text("all")), "/b"));
  }

  /** A lookup of every prefix would take quadratic time, which is hours for this input. */
  @Test
  void routesMillionSlashesInLinearTime() {
    HttpRouter nested = new HttpRouter().add("/a/", text("below a")).add("/a/b/", text("below b"));
    HttpRouter router = new HttpRouter().add("/", nested);
    assertEquals("404 404 page not found", get(router, "/".repeat(1_000_000)));
    assertEquals("200 below a", get(router, "/a" + "/".repeat(1_000_000)));
  }
}
