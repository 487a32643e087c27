package io.tidemark.server;

import io.tidemark.clusterconfig.ConfigResult;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.MemberConfigReader;
import io.tidemark.clusterconfig.TidemarkVersion;
import io.tidemark.clusterconfig.model.MemberLimits;
import io.tidemark.common.concurrent.DaemonThreads;
import io.tidemark.common.concurrent.Futures;
import io.tidemark.common.concurrent.ThreadCounts;
import io.tidemark.common.concurrent.UncaughtExceptionLogger;
import io.tidemark.common.failpoint.FailpointController;
import io.tidemark.common.memory.MemoryBudget;
import io.tidemark.member.FatalErrorHandler;
import io.tidemark.member.config.RaftConfigMapper;
import io.tidemark.member.datadir.RecoveryAdvice;
import io.tidemark.mvcc.rocksdb.RocksDbLibrary;
import io.tidemark.server.logging.LoggingConfigurator;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.Security;
import java.util.List;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entry point that runs one member as a process.
 *
 * <p>The exit status is 0 after {@code --help}, {@code --version} or SIGTERM, and when the member
 * was removed from its cluster, 1 after a startup failure or a fatal error, 2 for an invalid
 * configuration, 3 when the heap is exhausted, and 128 + n after any other signal n. On a signal,
 * the member transfers leadership before it exits.
 *
 * <p>After a fatal error, the process exits without closing the member, and the next start recovers
 * as after a crash. Starting it again is left to a supervisor.
 */
public final class Main {
  private static final int EXIT_FAILURE = 1;
  private static final int EXIT_BAD_CONFIG = 2;

  /** Matches the exit status of {@code -XX:+ExitOnOutOfMemoryError}. */
  private static final int EXIT_OUT_OF_MEMORY = 3;

  /** Encoded in advance, because allocation may fail once the heap is exhausted. */
  private static final byte[] OUT_OF_MEMORY_MESSAGE =
      "tidemark: terminating due to java.lang.OutOfMemoryError; raise the heap limit (-Xmx)\n"
          .getBytes(StandardCharsets.UTF_8);

  private static final String READY_MESSAGE = "ready to serve client requests";

  /** The exit status for a failpoint's {@code panic} action; the same as for a Go panic in etcd. */
  private static final int EXIT_PANIC = 2;

  /**
   * Maximum time from a signal to process exit; leadership transfer takes up to half of it.
   * Components that are still open by then are left as after a crash, and the next start recovers.
   */
  private static final long SHUTDOWN_TIMEOUT_MILLIS = 1_800;

  private Main() {}

  public static void main(String[] args) {
    setProcessName();
    setDefaultProperties();
    ProcessExit.handleSignals();
    Runtime.getRuntime().addShutdownHook(new Thread(LoggingConfigurator::flush, "tidemark-flush"));
    DaemonThreads.create("tidemark-preload", Main::preload).start();
    ProcessExit.exit(Launcher.launch(MemberConfigReader.read(args, System.getenv())));
  }

  /**
   * Sets default system properties for a member process, keeping any that are already set. They are
   * set here rather than in the launcher script so that they also apply to {@code java -jar}. Must
   * be called before the first use of Netty, the common fork-join pool or name resolution.
   */
  public static void setDefaultProperties() {
    ThreadCounts threads = ThreadCounts.current();
    // Registering JFR events costs a tenth of the startup CPU time.
    setDefault("io.netty.jfr.enabled", false);
    setDefault("io.netty.leakDetection.level", "disabled");
    // Use at least 2: with a parallelism of 1, CompletableFuture starts a thread for each task.
    setDefault(
        "java.util.concurrent.ForkJoinPool.common.parallelism", Math.max(2, threads.processors()));
    // Ignore SNI, which the server does not need, because the JDK fails a TLS handshake whose
    // server name contains an underscore.
    setDefault("jdk.tls.server.disableExtensions", "server_name");
    // Makes the AWS SDK's credential providers trust the same CAs as the backup's S3 client.
    setDefault("software.amazon.awssdk.http.service.impl", "io.tidemark.backups3.S3HttpService");
    shortenDnsCaches();
  }

  /**
   * Sets the name by which {@code ps -C} and {@code pgrep} find the process, which would be {@code
   * java}. See proc_pid_comm(5).
   */
  private static void setProcessName() {
    String name = System.getProperty("tidemark.process.name", "tidemark");
    try {
      Files.writeString(Path.of("/proc/self/comm"), name, StandardOpenOption.WRITE);
    } catch (IOException e) {
      // Only Linux has this file.
    }
  }

  /** Replaces {@code System.err}, which can block, once logging is configured. */
  private static void printToStderr(String message) {
    LoggingConfigurator.printToStderr(
        ("tidemark: " + message + "\n").getBytes(StandardCharsets.UTF_8));
  }

  private static void setDefault(String property, Object value) {
    System.setProperty(property, System.getProperty(property, value.toString()));
  }

  /**
   * Emulates {@code -XX:+ExitOnOutOfMemoryError}, which cannot be set at run time, in a JVM started
   * without it.
   */
  private static void haltOnOutOfMemory() {
    try {
      LoggingConfigurator.printToStderr(OUT_OF_MEMORY_MESSAGE);
      LoggingConfigurator.flushQueues();
    } finally {
      Runtime.getRuntime().halt(EXIT_OUT_OF_MEMORY);
    }
  }

  /**
   * Lowers the JVM's DNS cache TTLs to one second. By default the JVM caches addresses for 30 s and
   * failed lookups for 10 s; etcd caches neither. A peer that starts late or changes its IP address
   * must be found quickly, and one second still limits the lookups of a reconnect loop. The JVM
   * reads these properties once, at its first lookup.
   */
  private static void shortenDnsCaches() {
    Security.setProperty(
        "networkaddress.cache.ttl", System.getProperty("sun.net.inetaddr.ttl", "1"));
    Security.setProperty(
        "networkaddress.cache.negative.ttl",
        System.getProperty("sun.net.inetaddr.negative.ttl", "1"));
  }

  /**
   * Maps the result of configuration parsing to an exit status. For a valid configuration, runs the
   * member and blocks until it terminates. Only this class may write to the standard streams
   * directly, which it does before logging is configured.
   */
  private static final class Launcher {
    static int launch(ConfigResult result) {
      return switch (result) {
        case ConfigResult.Valid(MemberConfig config, List<String> warnings) ->
            configureAndRun(config, warnings);
        case ConfigResult.Invalid(List<String> errors, _) -> {
          errors.forEach(error -> System.err.println("tidemark: " + error));
          System.err.println("tidemark: see --help");
          yield EXIT_BAD_CONFIG;
        }
        case ConfigResult.Help(String text) -> {
          System.out.println(text);
          yield 0;
        }
        case ConfigResult.Version _ -> {
          System.out.print(TidemarkVersion.reported(System.getenv("ETCD_COMPAT_VERSION")).text());
          System.out.flush();
          yield 0;
        }
      };
    }

    private static int configureAndRun(MemberConfig config, List<String> warnings) {
      try {
        LoggingConfigurator.configure(config.logging());
      } catch (IOException e) {
        System.err.println("tidemark: error verifying flags, " + e.getMessage());
        // A supervisor does not try a bad configuration again.
        return RecoveryAdvice.isDiskFull(e) ? EXIT_FAILURE : EXIT_BAD_CONFIG;
      }
      Logger log = LoggerFactory.getLogger(Main.class);
      LoggingConfigurator.onOutOfMemory(Main::haltOnOutOfMemory);
      Thread.setDefaultUncaughtExceptionHandler(UncaughtExceptionLogger.INSTANCE);
      warnings.forEach(log::warn);
      MemberLimits configured = config.limits();
      MemberLimits limits =
          configured.withMaxRequestBytes(
              MemoryValidator.limitRequestBytes(
                  configured.maxRequestBytes(),
                  MemoryBudget.Heap.current().bytes(),
                  MemoryBudget.maxDirectBytes(),
                  log::warn));
      // Only warn, because a member with a light load stays far below its limits.
      MemoryValidator.validate(RaftConfigMapper.memoryBudget(limits)).ifPresent(log::warn);
      return run(config.withLimits(limits), log);
    }
  }

  /** Does nothing unless a test has added a controller to the class path. */
  private static void startFailpointControllers() throws IOException {
    for (FailpointController controller : ServiceLoader.load(FailpointController.class)) {
      controller.start(message -> {
        printToStderr(message);
        LoggingConfigurator.flushQueues();
        Runtime.getRuntime().halt(EXIT_PANIC);
      });
    }
  }

  /**
   * Loads the native libraries from the data directory. Must run before any RocksDB or Netty class
   * is used, because those would extract their libraries elsewhere.
   */
  private static void loadNativeLibraries(MemberConfig config) throws IOException {
    DataDirValidator.validate(config); // first, so that nothing is written to etcd's data directory
    String directory = RocksDbLibrary.load(config.dataDir()).toAbsolutePath().toString();
    // Netty extracts its libraries there, and deletes them once loaded.
    setDefault("io.netty.native.workdir", directory);
  }

  private static int run(MemberConfig config, Logger log) {
    ExitHandler exitHandler = new ExitHandler(log);
    boolean dataDirExisted = Files.exists(config.dataDir(), LinkOption.NOFOLLOW_LINKS);
    Member member;
    try {
      startFailpointControllers();
      loadNativeLibraries(config);
      EmbeddingOptions options = EmbeddingOptions.defaults().withFatalErrorHandler(exitHandler);
      member = Member.start(config, options, /* ownsJvm= */ true);
    } catch (IOException | RuntimeException e) {
      // The message of an IOException is meant for the operator, and a stack trace would bury it.
      log.atError()
          .setCause(e instanceof IOException && !log.isDebugEnabled() ? null : e)
          .log("member {} failed to start: {}", config.name(), e.getMessage());
      printToStderr("failed to start: " + RecoveryAdvice.forFailedStart(e));
      if (!dataDirExisted) {
        // The directory was created for the native libraries. File.delete() removes it only if it
        // is empty.
        var unused = config.dataDir().toFile().delete();
      }
      return EXIT_FAILURE;
    }
    Thread hook = new Thread(() -> stop(member, exitHandler, log), "tidemark-stop");
    Runtime.getRuntime().addShutdownHook(hook);
    announceWhenReady(member, config, log);
    return exitHandler.exitStatus.join();
  }

  private static void announceWhenReady(Member member, MemberConfig config, Logger log) {
    Futures.logFailure(
        member
            .ready()
            .thenRun(() -> {
              log.atInfo()
                  .addKeyValue("member", config.name())
                  .addKeyValue("client-urls", config.urls().listenClient())
                  .log(READY_MESSAGE);
              SystemdNotifier.notifyReady();
              if (config.bootstrap().forceNewCluster()) {
                // scripts/recover waits for this line on stderr, because the log may be
                // redirected.
                printToStderr(READY_MESSAGE);
              }
            }));
  }

  /**
   * Runs two slow JVM initializations in parallel with startup. The first service or resource
   * lookup opens every jar, and Ratis registers an MBean while it opens the Raft log. Together they
   * take a tenth of the startup time.
   */
  private static void preload() {
    var unused = ClassLoader.getSystemResource("in/no/jar");
    var unusedToo = ManagementFactory.getPlatformMBeanServer();
  }

  /** Turns a fatal error or the member's removal into the exit status of the process. */
  private static final class ExitHandler implements FatalErrorHandler {
    private final Logger log;
    private final CompletableFuture<Integer> exitStatus = new CompletableFuture<>();

    /**
     * Set when the process exits without closing the member. Later fatal errors are ignored,
     * because they come from work that the exiting process has abandoned.
     */
    private volatile boolean exiting;

    ExitHandler(Logger log) {
      this.log = log;
    }

    @Override
    public void onFatalError(String member, String what, Throwable cause) {
      if (exiting) {
        return;
      }
      exiting = true;
      log.error("member {} failed: {}", member, what, cause);
      printToStderr("fatal error: " + what + ": " + RecoveryAdvice.forFailure(cause));
      exitStatus.complete(EXIT_FAILURE);
    }

    @Override
    public void onRemoved(String member) {
      log.atWarn()
          .addKeyValue("name", member)
          .addKeyValue("error", "the member has been permanently removed from the cluster")
          .log("server error");
      log.warn("data-dir used by this member must be removed");
      exitStatus.complete(0);
    }
  }

  /**
   * Closes the member from the shutdown hook, unless it has failed. The wait is bounded, so the
   * process exits even if a component hangs.
   */
  private static void stop(Member member, ExitHandler exitHandler, Logger log) {
    if (!exitHandler.exitStatus.isDone()) {
      log.info("received signal; shutting down");
    }
    if (exitHandler.exiting || !close(member, log)) {
      exitHandler.exiting = true;
      member.closeAuditLog();
      LoggingConfigurator.flush();
      ProcessExit.exitWithoutCleanup();
    }
    LoggingConfigurator.flush();
  }

  /** Closes the member, which transfers its leadership, and returns whether that ended in time. */
  private static boolean close(Member member, Logger log) {
    log.atInfo().addKeyValue("name", member.name()).log("closing etcd server");
    Thread closeThread = DaemonThreads.create("tidemark-" + member.name() + "-stop", member::close);
    closeThread.start();
    try {
      closeThread.join(SHUTDOWN_TIMEOUT_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    boolean closed = !closeThread.isAlive();
    log.atInfo()
        .addKeyValue("name", member.name())
        .log(
            closed
                ? "closed etcd server"
                : "shutdown timed out; exiting, the next start recovers from the Raft log");
    return closed;
  }
}
