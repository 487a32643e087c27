package io.tidemark.it.browser;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.ExternalCommand.Running;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A headless Chromium process with a private profile. {@link #close} kills the process. */
public final class Browser implements AutoCloseable {
  /** A name for 127.0.0.1 that the browser does not trust as it does localhost. */
  public static final String OTHER_HOST = "member.test";

  private static final Duration START_TIMEOUT = Duration.ofSeconds(60);
  private static final List<String> EXECUTABLE_NAMES =
      List.of("chromium", "chromium-browser", "google-chrome");

  private final Running running;
  private final int port;

  private Browser(Running running, int port) {
    this.running = running;
    this.port = port;
  }

  /** Returns whether a Chromium or Chrome executable is on the {@code PATH}. */
  public static boolean isInstalled() {
    return findExecutable().isPresent();
  }

  /**
   * Starts the browser and blocks until its DevTools port is known.
   *
   * @param directory the directory for the browser's profile and log
   */
  public static Browser start(Path directory) {
    Path profile = directory.resolve("profile");
    Running running =
        ExternalCommand.of(findExecutable().orElseThrow())
            .withArgs(
                "--headless=new",
                // The sandbox is unavailable to root, and the browser loads only the test's own
                // pages.
                "--no-sandbox",
                "--disable-gpu",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-extensions",
                "--no-first-run",
                "--disable-dev-shm-usage",
                "--hide-scrollbars",
                "--ignore-certificate-errors",
                "--no-proxy-server",
                "--host-resolver-rules=MAP " + OTHER_HOST + " 127.0.0.1",
                "--remote-debugging-port=0",
                "--user-data-dir=" + profile,
                "about:blank")
            .start(directory.resolve("browser.log"));
    Path portFile = profile.resolve("DevToolsActivePort");
    int port = Await.value("the browser's DevTools port", START_TIMEOUT, () -> readPort(portFile));
    return new Browser(running, port);
  }

  /** Attaches to the browser's first tab and sets its viewport size in CSS pixels. */
  public BrowserPage openPage(int width, int height) {
    try {
      HttpResponse<String> response =
          HttpClient.newHttpClient()
              .send(
                  HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/json/list"))
                      .build(),
                  HttpResponse.BodyHandlers.ofString());
      return new BrowserPage(new DevToolsClient(firstPage(response.body())), width, height);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while opening a page", e);
    }
  }

  private static URI firstPage(String list) {
    JsonArray targets = JsonParser.parseString(list).getAsJsonArray();
    for (JsonElement target : targets) {
      if (target.getAsJsonObject().get("type").getAsString().equals("page")) {
        return URI.create(target.getAsJsonObject().get("webSocketDebuggerUrl").getAsString());
      }
    }
    throw new AssertionError("no page in " + list);
  }

  private static @Nullable Integer readPort(Path file) {
    try {
      return Files.exists(file)
          ? Files.readAllLines(file).stream().findFirst().map(Integer::valueOf).orElse(null)
          : null;
    } catch (IOException e) {
      return null;
    }
  }

  private static Optional<String> findExecutable() {
    for (String name : EXECUTABLE_NAMES) {
      for (String folder : Objects.requireNonNullElse(System.getenv("PATH"), "").split(":", -1)) {
        if (Files.isExecutable(Path.of(folder, name))) {
          return Optional.of(Path.of(folder, name).toString());
        }
      }
    }
    return Optional.empty();
  }

  @Override
  public void close() {
    running.process().descendants().forEach(ProcessHandle::destroyForcibly);
    running.close();
    running.process().onExit().join();
  }
}
