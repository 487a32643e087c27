package io.tidemark.server.http.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.ByteString;
import io.tidemark.server.http.HttpRequestContext;
import io.tidemark.server.http.HttpRouter;
import io.tidemark.server.http.ServerHttpRequest;
import io.tidemark.server.http.ServerHttpResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class ConsoleAssetHandlerTest {
  private static final Path SOURCES = Path.of("src/main/resources/io/tidemark/server/http/console");

  private final HttpRouter router = new HttpRouter();

  ConsoleAssetHandlerTest() {
    new ConsoleAssetHandler().register(router);
  }

  private ServerHttpResponse send(String method, String path, Map<String, String> headers) {
    return router
        .handle(
            new ServerHttpRequest(
                method, path, Map.of(), headers, ByteString.EMPTY, HttpRequestContext.detached()))
        .toCompletableFuture()
        .join();
  }

  private ServerHttpResponse get(String path) {
    return send("GET", path, Map.of());
  }

  @Test
  void everyFileIsServedAndNothingElse() throws IOException {
    try (var files = Files.list(SOURCES)) {
      assertEquals(
          files.map(file -> file.getFileName().toString()).collect(Collectors.toSet()),
          Set.copyOf(ConsoleAssetHandler.FILES));
    }
    for (String name : ConsoleAssetHandler.FILES) {
      ServerHttpResponse response = get("/console/" + name);
      assertEquals(200, response.status(), name);
      assertEquals(
          ByteString.copyFrom(Files.readAllBytes(SOURCES.resolve(name))), response.body(), name);
    }
    assertEquals(get("/console/index.html"), get("/console/"));
    for (String path : List.of("/console/x.js", "/console/../pom.xml", "/console/app.js/")) {
      assertEquals(ServerHttpResponse.notFound(), get(path), path);
    }
    assertEquals(ServerHttpResponse.methodNotAllowed("GET"), send("POST", "/console/", Map.of()));
  }

  @Test
  void redirectsPathWithoutTrailingSlash() {
    ServerHttpResponse response = get("/console");
    assertEquals(308, response.status());
    assertEquals("/console/", response.headers().get("location"));
  }

  @Test
  void returnsNotModifiedForMatchingEtag() {
    ServerHttpResponse first = get("/console/app.js");
    String tag = Objects.requireNonNull(first.headers().get("etag"));
    ServerHttpResponse second = send("GET", "/console/app.js", Map.of("if-none-match", tag));
    assertEquals(304, second.status());
    assertEquals(ByteString.EMPTY, second.body());
    assertEquals(200, send("GET", "/console/app.js", Map.of("if-none-match", "\"x\"")).status());
  }

  @Test
  void setsSecurityHeaders() {
    ServerHttpResponse response = get("/console/");
    assertEquals("text/html; charset=utf-8", response.contentType());
    assertEquals(
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self';"
            + " connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
            + " require-trusted-types-for 'script'; trusted-types 'none'",
        response.headers().get("content-security-policy"));
    assertEquals("nosniff", response.headers().get("x-content-type-options"));
    assertEquals("no-referrer", response.headers().get("referrer-policy"));
  }

  /**
   * The files contain no inline scripts or styles, no external URLs and no calls that parse markup.
   */
  @Test
  void filesComplyWithContentSecurityPolicy() throws IOException {
    Pattern banned =
        Pattern.compile(
            "innerHTML|outerHTML|insertAdjacentHTML|document\\.write|DOMParser|eval\\(|new Function"
                + "|<script>|<style|\\sstyle=\"|@import|url\\(");
    for (String name : ConsoleAssetHandler.FILES) {
      String text = Files.readString(SOURCES.resolve(name));
      assertFalse(banned.matcher(text).find(), name);
      assertFalse(
          text.replace("http://www.w3.org/2000/svg", "").contains("://"),
          name + " contains an external URL");
    }
  }

  /** The browser loads modules at run time, so one unresolved import breaks the whole console. */
  @Test
  void everyImportResolves() throws IOException {
    Set<String> unknown = new TreeSet<>();
    for (String name : ConsoleAssetHandler.FILES) {
      Matcher from =
          Pattern.compile("from \"\\./([^\"]+)\"|(?:src|href)=\"/console/([^\"]+)\"")
              .matcher(Files.readString(SOURCES.resolve(name)));
      while (from.find()) {
        String target = from.group(1) == null ? from.group(2) : from.group(1);
        if (get("/console/" + target).status() != 200) {
          unknown.add(name + " -> " + target);
        }
      }
    }
    assertEquals(Set.of(), unknown);
  }
}
