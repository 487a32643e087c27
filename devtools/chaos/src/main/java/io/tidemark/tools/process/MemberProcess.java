package io.tidemark.tools.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Manages the OS process of one member across restarts. Signals are sent by PID to this process
 * only.
 *
 * <p>A single thread controls the process. A JVM shutdown hook kills it if it is still running.
 */
public final class MemberProcess implements AutoCloseable {
  /**
   * JVM flags of the members that tests start: {@code TIDEMARK_JVM_FLAGS} if it is set (empty for
   * the production flags). The default turns off the optimizing compiler, which costs a member that
   * lives for seconds more CPU time than it saves.
   */
  public static final String JVM_FLAGS =
      System.getenv().getOrDefault("TIDEMARK_JVM_FLAGS", "-XX:TieredStopAtLevel=1");

  /** What a member logs when it begins to serve clients. */
  public static final String READY_LINE = "ready to serve client requests";

  /** Part of the line that a removed member logs before it exits. */
  public static final String REMOVED_LINE = "has been permanently removed from the cluster";

  /** Starts a member in place of its program. */
  public interface Launcher {
    Process launch(MemberSpec spec) throws IOException;
  }

  private final boolean testJvmFlags;
  private final Path logFile;
  private volatile Supplier<String> program;
  private volatile MemberSpec spec;
  private volatile List<String> commandPrefix = List.of();
  private volatile @Nullable Launcher launcher;
  private volatile @Nullable Process process;
  private volatile @Nullable OutputLog log;

  /** Creates a member for a test, with {@link #JVM_FLAGS}, small memory limits and test hooks. */
  public MemberProcess(Product product, MemberSpec spec) {
    this(product::program, true, spec);
  }

  /**
   * Creates a member for a benchmark, with the JVM flags of production.
   *
   * @param program an absolute path, or a name on {@code PATH}
   */
  public static MemberProcess forBenchmark(String program, MemberSpec spec) {
    return new MemberProcess(() -> program, false, spec);
  }

  private MemberProcess(Supplier<String> program, boolean testJvmFlags, MemberSpec spec) {
    this.program = program;
    this.testJvmFlags = testJvmFlags;
    this.spec = spec;
    this.logFile = spec.home().resolve(spec.name() + ".log");
    Runtime.getRuntime().addShutdownHook(new Thread(this::destroy, "it-exit-" + spec.name()));
  }

  public MemberSpec spec() {
    return spec;
  }

  /** Sets the spec for the next start. */
  public void setSpec(MemberSpec next) {
    spec = next;
  }

  /** Sets the executable for the next start, such as the launcher of another release. */
  public void setProgram(Path executable) {
    program = executable::toString;
  }

  /** Sets the launcher for the next starts, or null to run the program. */
  public void setLauncher(@Nullable Launcher next) {
    launcher = next;
  }

  /** Sets the cgroup for the next starts. The caller closes it after this process. */
  public void setCgroup(Cgroup cgroup) {
    setCommandPrefix(cgroup.commandPrefix());
  }

  /** Sets a command for the next starts that replaces itself with the program that follows it. */
  public void setCommandPrefix(List<String> prefix) {
    commandPrefix = List.copyOf(prefix);
  }

  /**
   * Returns flags that fix the JVM's memory limits, because a member derives its buffer sizes from
   * these limits and tests must behave the same on every machine. The limits are those of a small
   * server, or the minimum that {@code --max-request-bytes} requires. A member that was given a
   * memory budget needs no flags.
   */
  private String memoryFlags() {
    if (!commandPrefix.isEmpty()
        || spec.flags().stream().anyMatch(flag -> flag.startsWith("--memory-bytes="))) {
      return "";
    }
    long requestBytes =
        spec.flags().stream()
            .filter(flag -> flag.startsWith("--max-request-bytes="))
            .mapToLong(flag -> Long.parseLong(flag.substring(flag.indexOf('=') + 1)))
            .max()
            .orElse(0);
    return "-Xmx%s -XX:MaxDirectMemorySize=%s "
        .formatted(Math.max(512 << 20, 48 * requestBytes), Math.max(256 << 20, 16 * requestBytes));
  }

  /** Launches the process without waiting for it to become ready. */
  public void start() {
    launch(launcher);
  }

  /** Like {@link #start()}, but runs the program even if a launcher is set. */
  public void startProgram() {
    launch(null);
  }

  private void launch(@Nullable Launcher via) {
    if (isAlive()) {
      throw new IllegalStateException(spec.name() + " is already running");
    }
    ProcessBuilder builder = new ProcessBuilder(program.get());
    builder.command().addAll(0, commandPrefix);
    builder.command().addAll(spec.allFlags());
    builder.redirectErrorStream(true).directory(spec.home().toFile());
    builder.environment().keySet().removeIf(name -> name.startsWith("ETCD"));
    builder.environment().putAll(spec.environment());
    if (testJvmFlags) {
      String custom = spec.environment().getOrDefault("TIDEMARK_JVM_FLAGS", JVM_FLAGS);
      builder.environment().put("TIDEMARK_JVM_FLAGS", memoryFlags() + custom);
      builder.environment().putIfAbsent("TIDEMARK_CLASSPATH", Product.testHooks().toString());
    }
    try {
      Process launched = via == null ? builder.start() : via.launch(spec);
      launched.getOutputStream().close();
      process = launched;
      log = OutputLog.follow(spec.name(), launched.getInputStream(), logFile);
    } catch (IOException e) {
      throw new UncheckedIOException("failed to start " + spec.name(), e);
    }
  }

  /** Blocks until the member logs that it is ready to serve client requests. */
  public void awaitReadyLine(Duration timeout) {
    output()
        .awaitLine(
            "the ready message of " + spec.name(), line -> line.contains(READY_LINE), timeout);
  }

  /** Returns the output of the most recent launch. */
  public OutputLog output() {
    OutputLog current = log;
    if (current == null) {
      throw new IllegalStateException(spec.name() + " was never started");
    }
    return current;
  }

  /**
   * Returns the last lines of output of the most recent launch, or an empty string if the member
   * was never started.
   */
  public String recentOutput() {
    OutputLog current = log;
    return current == null ? "" : current.tail();
  }

  public boolean isAlive() {
    Process current = process;
    return current != null && current.isAlive();
  }

  public long pid() {
    return current().pid();
  }

  /** Returns the size of the reachable objects, which the last line of a class histogram has. */
  public long liveHeapBytes() {
    Path java = Path.of(ProcessHandle.of(pid()).orElseThrow().info().command().orElseThrow());
    String histogram =
        ExternalCommand.of(
                java.resolveSibling("jcmd").toString(), Long.toString(pid()), "GC.class_histogram")
            .run(Duration.ofMinutes(2))
            .out()
            .strip();
    // A collector leaves gaps that are not worth compacting, and the histogram lists them as
    // fillers.
    long fillerBytes =
        histogram
            .lines()
            .filter(line -> line.contains("jdk.internal.vm.Filler"))
            .mapToLong(line -> Long.parseLong(line.strip().split(" +", -1)[2]))
            .sum();
    return Long.parseLong(histogram.substring(histogram.lastIndexOf(' ') + 1)) - fillerBytes;
  }

  /** Sends SIGKILL and waits for the process to exit. */
  public void kill() {
    current().destroyForcibly();
    awaitExit(Duration.ofSeconds(10));
  }

  /** Sends SIGTERM without waiting for the process to exit. */
  public void terminate() {
    signal("TERM");
  }

  /**
   * Sends SIGSTOP, and blocks until no thread can run. The signal stops the threads one by one, so
   * the member may still serve a request after {@code kill} has returned. Sockets stay open.
   */
  public void pause() {
    signal("STOP");
    Duration timeout = Duration.ofSeconds(30);
    ExternalCommand threadStates =
        ExternalCommand.of("ps", "-L", "-o", "state=", "-p", Long.toString(pid()));
    Await.until(
        "all threads of " + spec.name() + " to stop",
        timeout,
        () -> threadStates.run(timeout).out().chars().noneMatch(c -> c == 'R' || c == 'S'));
  }

  /** Sends SIGCONT. */
  public void resume() {
    signal("CONT");
  }

  /**
   * Blocks until the process exits and returns its exit code.
   *
   * @throws AssertionError on timeout
   */
  public int awaitExit(Duration timeout) {
    Process running = current();
    try {
      if (!running.waitFor(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
        throw new AssertionError(spec.name() + " is still running after " + timeout);
      }
      return running.exitValue();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while waiting for " + spec.name(), e);
    }
  }

  @Override
  public void close() {
    if (process != null) {
      kill();
    }
  }

  private void destroy() {
    Process running = process;
    if (running != null) {
      running.destroyForcibly();
    }
  }

  private Process current() {
    Process running = process;
    if (running == null) {
      throw new IllegalStateException(spec.name() + " was never started");
    }
    return running;
  }

  private void signal(String name) {
    try {
      Process kill = new ProcessBuilder("kill", "-" + name, Long.toString(pid())).start();
      if (kill.waitFor() != 0) {
        throw new AssertionError("failed to send SIG" + name + " to " + spec.name());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted while signalling " + spec.name(), e);
    }
  }
}
