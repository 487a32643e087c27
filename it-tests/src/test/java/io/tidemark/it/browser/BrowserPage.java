package io.tidemark.it.browser;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import io.tidemark.tools.process.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;

/** Drives one browser tab as a user would: navigates, clicks, types and reads visible text. */
public final class BrowserPage implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private final DevToolsClient devTools;

  BrowserPage(DevToolsClient devTools, int width, int height) {
    this.devTools = devTools;
    for (String domain : List.of("Page", "Runtime", "Log")) {
      devTools.call(domain + ".enable", new JsonObject());
    }
    resize(width, height, 1);
  }

  /**
   * Sets the viewport size in CSS pixels.
   *
   * @param scale the device scale factor, which determines the resolution of screenshots
   */
  public void resize(int width, int height, double scale) {
    JsonObject metrics = new JsonObject();
    metrics.addProperty("width", width);
    metrics.addProperty("height", height);
    metrics.addProperty("deviceScaleFactor", scale);
    metrics.addProperty("mobile", false);
    devTools.call("Emulation.setDeviceMetricsOverride", metrics);
  }

  /** Emulates the {@code prefers-color-scheme} media feature ({@code light} or {@code dark}). */
  public void setColorScheme(String scheme) {
    JsonObject feature = new JsonObject();
    feature.addProperty("name", "prefers-color-scheme");
    feature.addProperty("value", scheme);
    JsonArray features = new JsonArray();
    features.add(feature);
    JsonObject media = new JsonObject();
    media.add("features", features);
    devTools.call("Emulation.setEmulatedMedia", media);
  }

  public void navigate(String address) {
    JsonObject params = new JsonObject();
    params.addProperty("url", address);
    JsonObject loaded = devTools.call("Page.navigate", params);
    if (loaded.has("errorText")) {
      throw new AssertionError(address + ": " + loaded.get("errorText"));
    }
  }

  /** Reloads the page, and waits until the new document has replaced the old one. */
  public void reload() {
    int loads = devTools.events("Page.loadEventFired").size();
    devTools.call("Page.reload", new JsonObject());
    Await.until("the reload", TIMEOUT, () -> devTools.events("Page.loadEventFired").size() > loads);
  }

  /** Evaluates a JavaScript expression and returns its value, awaiting it if it is a promise. */
  public JsonElement evaluate(String expression) {
    JsonObject request = new JsonObject();
    request.addProperty("expression", expression);
    request.addProperty("awaitPromise", true);
    request.addProperty("returnByValue", true);
    JsonObject response = devTools.call("Runtime.evaluate", request);
    if (response.has("exceptionDetails")) {
      throw new AssertionError(expression + ": " + response.get("exceptionDetails"));
    }
    JsonElement value = response.getAsJsonObject("result").get("value");
    return value == null ? new JsonPrimitive("undefined") : value;
  }

  /** Returns the text of every visible element that matches a selector, with each line trimmed. */
  public List<String> texts(String selector) {
    List<String> texts = new ArrayList<>();
    evaluate(
            "[...document.querySelectorAll("
                + new JsonPrimitive(selector)
                + ")].filter(e => e.checkVisibility()).map(e => e.innerText.trim().replace(/\\s*\\n"
                + "\\s*/g, '\\n"
                + "'))")
        .getAsJsonArray()
        .forEach(text -> texts.add(text.getAsString()));
    return texts;
  }

  /** Waits until a JavaScript expression is truthy. */
  public void await(String description, String expression) {
    try {
      Await.until(
          description, TIMEOUT, () -> evaluate("Boolean(" + expression + ")").getAsBoolean());
    } catch (AssertionError e) {
      e.addSuppressed(
          new AssertionError(
              "page text:\n" + evaluate("document.body.innerText") + "\n" + consoleErrors()));
      throw e;
    }
  }

  /** Waits until the visible elements that match a selector have exactly the expected texts. */
  public void awaitTexts(String selector, String... expected) {
    try {
      Await.until(selector, TIMEOUT, () -> texts(selector).equals(List.of(expected)));
    } catch (AssertionError e) {
      throw new AssertionError(
          selector + " has texts " + texts(selector) + ", expected " + List.of(expected), e);
    }
  }

  /** Waits until the text of a visible element that matches a selector contains {@code part}. */
  public void awaitText(String selector, String part) {
    try {
      Await.until(
          selector + " with " + part,
          TIMEOUT,
          () -> texts(selector).stream().anyMatch(text -> text.contains(part)));
    } catch (AssertionError e) {
      throw new AssertionError(
          selector + " has texts " + texts(selector) + ", none of which contains " + part, e);
    }
  }

  /** Waits for an element that matches a selector and clicks it. */
  public void click(String selector) {
    String quoted = new JsonPrimitive(selector).toString();
    await(selector, "document.querySelector(" + quoted + ")");
    var unused = evaluate("document.querySelector(" + quoted + ").click()");
  }

  /** Presses and releases a key. */
  public void press(String key) {
    for (String type : List.of("keyDown", "keyUp")) {
      JsonObject event = new JsonObject();
      event.addProperty("type", type);
      event.addProperty("key", key);
      if (key.length() == 1 && type.equals("keyDown")) {
        event.addProperty("text", key);
      }
      if (key.equals("Escape")) {
        event.addProperty("windowsVirtualKeyCode", 27);
      }
      if (key.equals("Enter")) {
        event.addProperty("text", "\r");
        event.addProperty("windowsVirtualKeyCode", 13);
      }
      devTools.call("Input.dispatchKeyEvent", event);
    }
  }

  /** Pastes the clipboard into the focused element. */
  public void paste() {
    JsonArray commands = new JsonArray();
    commands.add("paste");
    JsonObject event = new JsonObject();
    event.addProperty("type", "keyDown");
    event.add("commands", commands);
    devTools.call("Input.dispatchKeyEvent", event);
  }

  /** Inserts text into the focused element. */
  public void type(String text) {
    JsonObject inserted = new JsonObject();
    inserted.addProperty("text", text);
    devTools.call("Input.insertText", inserted);
  }

  /**
   * Returns the time in milliseconds, on the page's clock, from an action until a condition holds.
   *
   * @param action a JavaScript statement
   * @param condition a JavaScript expression, polled every 4 ms
   */
  public double measureMillis(String action, String condition) {
    return evaluate(
            "new Promise(done => { const began = performance.now(); "
                + action
                + "; const poll = () => ("
                + condition
                + ") ? done(performance.now() - began) : setTimeout(poll, 4); poll(); })")
        .getAsDouble();
  }

  public void screenshot(Path file) {
    JsonObject format = new JsonObject();
    format.addProperty("format", "png");
    String data = devTools.call("Page.captureScreenshot", format).get("data").getAsString();
    try {
      Files.createDirectories(file.toAbsolutePath().getParent());
      Files.write(file, Base64.getDecoder().decode(data));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns the page's uncaught exceptions and the browser's log entries, such as Content Security
   * Policy violations. Network errors are excluded.
   */
  public List<String> consoleErrors() {
    return Stream.concat(
            devTools.events("Runtime.exceptionThrown").stream()
                .map(event -> event.get("exceptionDetails").toString()),
            devTools.events("Log.entryAdded").stream()
                .map(event -> event.getAsJsonObject("entry"))
                .filter(entry -> !entry.get("source").getAsString().equals("network"))
                .map(JsonElement::toString))
        .toList();
  }

  @Override
  public void close() {
    devTools.close();
  }
}
