package io.tidemark.server.http.monitoring;

import com.google.protobuf.ByteString;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.server.http.HttpRouter;
import io.tidemark.server.http.ServerHttpRequest;
import io.tidemark.server.http.ServerHttpResponse;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import javax.management.JMException;
import javax.management.ObjectName;
import jdk.jfr.Recording;
import org.jspecify.annotations.Nullable;

/**
 * Serves the JVM equivalents of Go's profiles under etcd's {@code /debug/pprof/} paths. The output
 * contains class, method and thread names but no keys, values, environment variables or flags, so
 * it requires no authentication.
 *
 * <p>Handles one request at a time, on a dedicated thread; concurrent requests get status 503.
 */
public final class PprofHandler implements AutoCloseable {
  private static final String INDEX =
      """
      goroutine          stack traces and locks of all threads
      heap               heap histogram by class; with ?gc=1, live objects only
      profile?seconds=N  CPU and allocation profile (JFR), for Java Mission Control or `jfr print`
      """;

  private static final int DEFAULT_PROFILE_SECONDS = 30;
  private static final int MAX_PROFILE_SECONDS = 300;
  private static final long MAX_PROFILE_BYTES = 16L << 20;
  private static final Duration SAMPLE_PERIOD = Duration.ofMillis(20);

  /**
   * The only JFR events recorded in a profile, because others expose the process's environment
   * variables and flags.
   */
  private static final List<String> JFR_EVENTS =
      List.of(
          "jdk.ObjectAllocationSample",
          "jdk.JavaMonitorEnter",
          "jdk.ThreadPark",
          "jdk.FileForce",
          "jdk.GarbageCollection",
          "jdk.GCPhasePause",
          "jdk.CPULoad",
          "jdk.ThreadCPULoad");

  private final ExecutorService executor;
  private final AtomicBoolean busy = new AtomicBoolean();
  private volatile @Nullable Recording recording;

  /**
   * Creates the handler. Profiles cover the whole JVM.
   *
   * @param member the member name, used to name the thread
   */
  public PprofHandler(String member) {
    executor =
        Executors.newSingleThreadExecutor(DaemonThreads.factory("tidemark-" + member + "-debug"));
  }

  public void register(HttpRouter router) {
    router
        .addGet("/debug/pprof", request -> index())
        .addGet(
            "/debug/pprof/",
            request ->
                request.path().endsWith("/pprof/")
                    ? index()
                    : CompletableFuture.completedFuture(ServerHttpResponse.notFound()))
        .addGet("/debug/pprof/goroutine", request -> diagnosticResponse("threadPrint", "-l"))
        .addGet(
            "/debug/pprof/heap",
            request ->
                request.parameters("gc").contains("1")
                    ? diagnosticResponse("gcClassHistogram")
                    : diagnosticResponse("gcClassHistogram", "-all"))
        .addGet("/debug/pprof/profile", this::profile);
  }

  private static CompletionStage<ServerHttpResponse> index() {
    return CompletableFuture.completedFuture(ServerHttpResponse.text(200, INDEX));
  }

  /** Responds with the output of a {@code jcmd} diagnostic command. */
  private CompletionStage<ServerHttpResponse> diagnosticResponse(
      String command, String... arguments) {
    return runExclusively(
        () ->
            CompletableFuture.supplyAsync(
                () -> ServerHttpResponse.text(200, runDiagnosticCommand(command, arguments)),
                executor));
  }

  private static String runDiagnosticCommand(String command, String... arguments) {
    try {
      return (String)
          ManagementFactory.getPlatformMBeanServer()
              .invoke(
                  new ObjectName("com.sun.management:type=DiagnosticCommand"),
                  command,
                  new Object[] {arguments},
                  new String[] {String[].class.getName()});
    } catch (JMException e) {
      throw new IllegalStateException(command, e);
    }
  }

  private CompletionStage<ServerHttpResponse> profile(ServerHttpRequest request) {
    List<String> values = request.parameters("seconds");
    int seconds = values.isEmpty() ? DEFAULT_PROFILE_SECONDS : parseSeconds(values.get(0));
    if (seconds < 1 || seconds > MAX_PROFILE_SECONDS) {
      return CompletableFuture.completedFuture(
          ServerHttpResponse.text(
              400, "seconds must be a number from 1 to " + MAX_PROFILE_SECONDS + "\n"));
    }
    return runExclusively(
        () ->
            CompletableFuture.supplyAsync(this::startRecording, executor)
                .thenApplyAsync(
                    PprofHandler::stopRecording,
                    CompletableFuture.delayedExecutor(seconds, TimeUnit.SECONDS, executor)));
  }

  private static int parseSeconds(String text) {
    return text.matches("\\d{1,6}") ? Integer.parseInt(text) : 0;
  }

  private Recording startRecording() {
    Recording started = new Recording();
    recording = started;
    started.setMaxSize(MAX_PROFILE_BYTES);
    started.enable("jdk.ExecutionSample").withPeriod(SAMPLE_PERIOD);
    started.enable("jdk.NativeMethodSample").withPeriod(SAMPLE_PERIOD);
    JFR_EVENTS.forEach(started::enable);
    started.start();
    return started;
  }

  private static ServerHttpResponse stopRecording(Recording recording) {
    try (recording) {
      recording.stop();
      try (InputStream in = recording.getStream(null, null)) {
        return ServerHttpResponse.of(200, "application/octet-stream", ByteString.readFrom(in))
            .withHeaders(Map.of("content-disposition", "attachment; filename=\"profile.jfr\""));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Runs the task, or responds with 503 if another is running, because profiling slows down the
   * whole JVM.
   */
  private CompletionStage<ServerHttpResponse> runExclusively(
      Supplier<CompletableFuture<ServerHttpResponse>> task) {
    if (!busy.compareAndSet(false, true)) {
      return CompletableFuture.completedFuture(
          ServerHttpResponse.text(503, "another profile is in progress\n"));
    }
    return CompletableFuture.completedFuture(task)
        .thenCompose(Supplier::get)
        .whenComplete((response, failure) -> busy.set(false));
  }

  /** Aborts the profile in progress, if any. Its client gets no response. */
  @Override
  public void close() {
    executor.shutdownNow();
    Recording running = recording;
    if (running != null) {
      running.close();
    }
  }
}
