package io.tidemark.tools.process;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;

/**
 * Captures the output of one process launch. Every line is appended to a file, and the last 400 are
 * kept in memory.
 *
 * <p>Thread-safe. A dedicated reader thread consumes the stream.
 */
public final class OutputLog {
  private static final int MAX_RETAINED_LINES = 400;

  private record Expectation(Predicate<String> predicate, CompletableFuture<String> found) {}

  private final Path file;

  @GuardedBy("this")
  private final Deque<String> recentLines = new ArrayDeque<>();

  @GuardedBy("this")
  private final List<Expectation> expectations = new ArrayList<>();

  @GuardedBy("this")
  private boolean ended;

  private OutputLog(Path file) {
    this.file = file;
  }

  /** Starts a reader thread, named after the process, that runs until the end of the stream. */
  static OutputLog follow(String process, InputStream output, Path file) {
    OutputLog log = new OutputLog(file);
    Thread reader = new Thread(() -> log.pump(output), "it-" + process + "-output");
    reader.setDaemon(true);
    reader.start();
    return log;
  }

  /**
   * Returns the first retained or future line that matches the predicate, waiting if necessary.
   *
   * @throws AssertionError if the output ends or the timeout expires first
   */
  public String awaitLine(String description, Predicate<String> predicate, Duration timeout) {
    CompletableFuture<String> found = expect(description, predicate);
    try {
      return found.get(TimeoutScale.scale(timeout).toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      throw new AssertionError(
          "timed out after " + timeout + " waiting for: " + description + "\n" + tail(), e);
    } catch (ExecutionException e) {
      throw new AssertionError("output ended while waiting for: " + description + "\n" + tail(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while waiting for: " + description, e);
    }
  }

  private synchronized CompletableFuture<String> expect(
      String description, Predicate<String> predicate) {
    CompletableFuture<String> found = new CompletableFuture<>();
    for (String line : recentLines) {
      if (predicate.test(line)) {
        found.complete(line);
        return found;
      }
    }
    if (ended) {
      found.completeExceptionally(
          new IOException("output ended while waiting for: " + description));
    } else {
      expectations.add(new Expectation(predicate, found));
    }
    return found;
  }

  /** Returns the retained lines as one string. */
  public synchronized String tail() {
    return String.join("\n", recentLines);
  }

  /** Returns the retained lines, oldest first. */
  public synchronized List<String> lines() {
    return List.copyOf(recentLines);
  }

  private void pump(InputStream output) {
    try (BufferedReader reader =
            new BufferedReader(new InputStreamReader(output, StandardCharsets.UTF_8));
        BufferedWriter copy =
            Files.newBufferedWriter(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
      for (String line = reader.readLine(); line != null; line = reader.readLine()) {
        copy.write(line);
        copy.newLine();
        copy.flush();
        accept(line);
      }
    } catch (IOException | UncheckedIOException e) {
      accept("(output no longer readable: " + e + ")");
    } finally {
      end();
    }
  }

  private synchronized void accept(String line) {
    if (recentLines.size() == MAX_RETAINED_LINES) {
      recentLines.removeFirst();
    }
    recentLines.addLast(line);
    expectations.removeIf(
        expectation -> expectation.predicate().test(line) && expectation.found().complete(line));
  }

  private synchronized void end() {
    ended = true;
    expectations.forEach(
        expectation -> expectation.found().completeExceptionally(new IOException("output ended")));
    expectations.clear();
  }
}
