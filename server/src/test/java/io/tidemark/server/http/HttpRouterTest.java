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
    return question -> CompletableFuture.completedFuture(ServerHttpResponse.text(200, text));
  }

  private static String answer(HttpRouter pages, String path) {
    ServerHttpRequest question =
        new ServerHttpRequest(
            "GET", path, Map.of(), Map.of(), ByteString.EMPTY, HttpRequestContext.nobody());
    ServerHttpResponse answer = pages.answer(question).toCompletableFuture().join();
    return answer.status() + " " + answer.body().toStringUtf8().strip();
  }

  @Test
  void theExactPathWinsThenTheLongestPrefix() {
    HttpRouter pages =
        new HttpRouter()
            .add("/a", text("exact"))
            .add("/a/", text("below a"))
            .add("/a/bb/", text("below bb"));
    assertEquals("200 exact", answer(pages, "/a"));
    assertEquals("200 below a", answer(pages, "/a/"));
    assertEquals("200 below a", answer(pages, "/a/bb"));
    assertEquals("200 below bb", answer(pages, "/a/bb/"));
    assertEquals("200 below bb", answer(pages, "/a/bb/c"));
    assertEquals("200 below a", answer(pages, "/a/c/bb/"));
    assertEquals("404 404 page not found", answer(pages, "/b"));
    assertEquals("404 404 page not found", answer(new HttpRouter(), "/"));
    assertEquals("200 all", answer(new HttpRouter().add("/", text("all")), "/b"));
  }

  /** With a look at each of them it would take hours. */
  @Test
  void aMillionSlashesAreLookedAtOnce() {
    HttpRouter nested = new HttpRouter().add("/a/", text("below a")).add("/a/b/", text("below b"));
    HttpRouter pages = new HttpRouter().add("/", nested);
    assertEquals("404 404 page not found", answer(pages, "/".repeat(1_000_000)));
    assertEquals("200 below a", answer(pages, "/a" + "/".repeat(1_000_000)));
  }
}
