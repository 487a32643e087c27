package io.tidemark.server;

import io.tidemark.clusterconfig.ConfigResult;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.MemberConfigReader;
import io.tidemark.clusterconfig.model.MemberLimits;
import io.tidemark.raftcore.FatalErrorHandler;
import io.tidemark.raftcore.concurrent.Futures;
import io.tidemark.raftcore.datadir.RecoveryAdvice;
import io.tidemark.raftcore.failpoint.Failpoint;
import io.tidemark.raftcore.failpoint.FailpointServer;
import io.tidemark.server.logging.LoggingConfigurator;
import io.tidemark.server.preflight.DataDirValidator;
import io.tidemark.server.preflight.MemoryValidator;
import io.tidemark.server.preflight.NativeLibraryLoader;
import io.tidemark.server.transport.TransportServer;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.security.Security;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one member as a process.
 *
 * <p>Exit status: 0 after help or version and when the member was removed from its cluster, 1 when
 * the member can't start or can't go on, 2 for a wrong configuration, 3 when the heap is exhausted,
 * 128 + n when signal n ended it. A signal hands leadership over first.
 */
public final class Main {
  private static final int EXIT_FAILURE = 1;
  private static final int EXIT_BAD_CONFIG = 2;

  /** The status of {@code -XX:+ExitOnOutOfMemoryError}. */
  private static final int EXIT_OUT_OF_MEMORY = 3;

  /** Encoded in advance: nothing can be allocated when it is needed. */
  private static final byte[] OUT_OF_MEMORY_MESSAGE =
      "tidemark: terminating due to java.lang.OutOfMemoryError; raise the heap limit (-Xmx)\n"
          .getBytes(StandardCharsets.UTF_8);

  private static final String READY_MESSAGE = "ready to serve client requests";
  private static final String UNCAUGHT_MESSAGE = "uncaught exception";

  /** As a Go program that panics. */
  private static final int EXIT_PANIC = 2;

  /**
   * From the signal to the end. Hand-over takes up to half of it. What isn't closed by then is left
   * as a crash would leave it, which the next start copes with.
   */
  private static final long SHUTDOWN_TIMEOUT_MILLIS = 1_800;

  private static final String RATIS_NETTY_PREFIX = "org.apache.ratis.thirdparty.io.netty.";

  /** The property prefixes of our Netty and of Ratis's copy. */
  private static final List<String> NETTY_PREFIXES = List.of("io.netty.", RATIS_NETTY_PREFIX);

  private Main() {}

  /** Entry point. */
  public static void main(String[] args) {
    setDefaultProperties();
    Thread preloader = new Thread(Main::preload, "tidemark-ahead");
    preloader.setDaemon(true);
    preloader.start();
    int status = MemberConfigReader.read(args, System.getenv()).accept(new Launcher());
    System.out.flush();
    System.exit(status);
  }

  /**
   * Sets the system properties of a member's process, except those that are set already. They are
   * here and not in the launcher so that {@code java -jar} gets them too. Call before Netty, the
   * common pool or name resolution is first used.
   */
  public static void setDefaultProperties() {
    int cores = Runtime.getRuntime().availableProcessors();
    for (String netty : NETTY_PREFIXES) {
      // Registering JFR events takes a tenth of the CPU time of a start.
      setDefault(netty + "jfr.enabled", false);
      setDefault(netty + "leakDetection.level", "disabled");
    }
    // On few cores one thread writes to all followers, and wakes up once for each entry.
    setDefault(RATIS_NETTY_PREFIX + "eventLoopThreads", (cores + 1) / 2);
    // With a parallelism of 1, CompletableFuture starts a thread for each task.
    setDefault("java.util.concurrent.ForkJoinPool.common.parallelism", Math.max(2, cores));
    // The JDK fails a handshake whose SNI has an underscore, and a member has no use for SNI.
    setDefault("jdk.tls.server.disableExtensions", "server_name");
    shortenDnsCaches();
  }

  private static void setDefault(String property, Object value) {
    System.setProperty(property, System.getProperty(property, value.toString()));
  }

  /** For a JVM without {@code -XX:+ExitOnOutOfMemoryError}, which cannot be set at run time. */
  private static void haltOnOutOfMemory() {
    try {
      System.err.write(OUT_OF_MEMORY_MESSAGE, 0, OUT_OF_MEMORY_MESSAGE.length);
    } finally {
      Runtime.getRuntime().halt(EXIT_OUT_OF_MEMORY);
    }
  }

  /**
   * The JVM caches addresses for 30 s and failed lookups for 10 s; etcd caches neither. A peer that
   * starts late or returns under a new IP address must be found soon, and one second still limits
   * the lookups of a member that reconnects in a loop. The JVM reads these once, at its first
   * lookup.
   */
  private static void shortenDnsCaches() {
    Security.setProperty(
        "networkaddress.cache.ttl", System.getProperty("sun.net.inetaddr.ttl", "1"));
    Security.setProperty(
        "networkaddress.cache.negative.ttl",
        System.getProperty("sun.net.inetaddr.negative.ttl", "1"));
  }

  /** Each case gives the exit status; a valid configuration runs until the member fails. */
  private static final class Launcher implements ConfigResult.Visitor<Integer> {
    @Override
    public Integer valid(ConfigResult.Valid valid) {
      try {
        LoggingConfigurator.configure(valid.config().logging());
      } catch (IOException e) {
        System.err.println("tidemark: error verifying flags, " + e.getMessage());
        return EXIT_BAD_CONFIG;
      }
      Logger log = LoggerFactory.getLogger(Main.class);
      LoggingConfigurator.onOutOfMemory(Main::haltOnOutOfMemory);
      Thread.setDefaultUncaughtExceptionHandler(
          (thread, cause) -> {
            // Reaches the check for an exhausted heap without allocating, unlike the fluent API.
            log.trace(UNCAUGHT_MESSAGE, cause);
            log.atError()
                .addKeyValue("thread", thread.getName())
                .setCause(cause)
                .log(UNCAUGHT_MESSAGE);
          });
      valid.warnings().forEach(log::warn);
      int maxRequestBytes = valid.config().limits().maxRequestBytes();
      Optional<String> memoryProblem =
          MemoryValidator.validate(
              maxRequestBytes, Runtime.getRuntime().maxMemory(), TransportServer.maxDirectMemory());
      if (memoryProblem.isPresent() && maxRequestBytes > MemberLimits.DEFAULT_MAX_REQUEST_BYTES) {
        System.err.println("tidemark: " + memoryProblem.get());
        return EXIT_BAD_CONFIG;
      }
      // A small container with the default flags may never receive a large request.
      memoryProblem.ifPresent(log::warn);
      return run(valid.config(), log);
    }

    @Override
    public Integer invalid(ConfigResult.Invalid invalid) {
      List<String> problems = invalid.errors();
      problems.forEach(problem -> System.err.println("tidemark: " + problem));
      System.err.println("tidemark: see --help");
      return EXIT_BAD_CONFIG;
    }

    @Override
    public Integer help(ConfigResult.Help help) {
      System.out.println(help.text());
      return 0;
    }

    @Override
    public Integer version() {
      System.out.print(TidemarkVersion.reported(System.getenv("ETCD_COMPAT_VERSION")).text());
      return 0;
    }
  }

  /** gofail's own variables; without them no failpoint can be set. */
  private static void configureFailpoints(Logger log) throws IOException {
    String address = System.getenv().getOrDefault("GOFAIL_HTTP", "");
    String assignments = System.getenv().getOrDefault("GOFAIL_FAILPOINTS", "");
    if (address.isEmpty() && assignments.isEmpty()) {
      return;
    }
    Failpoint.setPanicHandler(
        message -> {
          System.err.println("tidemark: " + message);
          Runtime.getRuntime().halt(EXIT_PANIC);
        });
    try {
      for (String unknown : Failpoint.setAll(assignments)) {
        log.atWarn()
            .addKeyValue("name", unknown)
            .log("ignored an unknown failpoint in GOFAIL_FAILPOINTS");
      }
    } catch (IllegalArgumentException e) {
      throw new IOException(
          "GOFAIL_FAILPOINTS must be NAME=TERMS[;NAME=TERMS]...: " + e.getMessage(), e);
    }
    if (!address.isEmpty()) {
      var unused = FailpointServer.listen(address);
      log.atWarn()
          .addKeyValue("address", address)
          .log("fault points are enabled; any client of this address can crash the member");
    }
  }

  /** Before any class of RocksDB or Netty is used, which would extract its library elsewhere. */
  private static void loadNativeLibraries(MemberConfig config) throws IOException {
    DataDirValidator.validate(config); // not even a transient file goes into a foreign directory
    String directory = NativeLibraryLoader.load(config.dataDir()).toAbsolutePath().toString();
    for (String netty : NETTY_PREFIXES) {
      // Netty extracts its libraries there, and deletes them once loaded.
      setDefault(netty + "native.workdir", directory);
    }
  }

  private static int run(MemberConfig config, Logger log) {
    ExitHandler exitHandler = new ExitHandler(log);
    boolean dataDirExisted = Files.exists(config.dataDir(), LinkOption.NOFOLLOW_LINKS);
    Member member;
    try {
      loadNativeLibraries(config);
      configureFailpoints(log);
      member = Member.start(config, exitHandler);
    } catch (IOException | RuntimeException e) {
      log.error("member {} can't start: {}", config.name(), e.getMessage(), e);
      System.err.println("tidemark: can't start: " + e.getMessage());
      if (!dataDirExisted) {
        // It was created for the native libraries. This deletes it only if it is empty.
        var unused = config.dataDir().toFile().delete();
      }
      return EXIT_FAILURE;
    }
    Runtime.getRuntime()
        .addShutdownHook(new Thread(() -> stop(member, exitHandler, log), "tidemark-stop"));
    Futures.logFailure(
        member
            .ready()
            .thenRun(
                () -> {
                  log.atInfo()
                      .addKeyValue("member", config.name())
                      .addKeyValue("client-urls", config.urls().listenClient())
                      .log(READY_MESSAGE);
                  if (config.bootstrap().forceNewCluster()) {
                    // scripts/recover waits for it, and the log may go anywhere
                    System.err.println("tidemark: " + READY_MESSAGE);
                  }
                }));
    return exitHandler.exitStatus.join();
  }

  /**
   * Does what the start would have to wait for later, beside what it does first. Whoever asks for
   * services or resources opens every jar, and Ratis announces itself to the JVM's management while
   * it opens the log: together a tenth of a start.
   */
  private static void preload() {
    var unused = ClassLoader.getSystemResource("in/no/jar");
    var unusedToo = ManagementFactory.getPlatformMBeanServer();
  }

  /** Waits for the member's own reason to end. */
  private static final class ExitHandler implements FatalErrorHandler {
    private final Logger log;
    private final CompletableFuture<Integer> exitStatus = new CompletableFuture<>();

    /** A fault of what was let go unfinished is none. */
    private volatile boolean exiting;

    ExitHandler(Logger log) {
      this.log = log;
    }

    @Override
    public void onFatalError(String member, String what, Throwable cause) {
      if (exiting) {
        return;
      }
      log.error("member {} can't go on: {}", member, what, cause);
      System.err.println(
          "tidemark: can't go on: " + what + ": " + RecoveryAdvice.forFailure(cause));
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

  /** Bounded: whatever hangs, the process ends. */
  private static void stop(Member member, ExitHandler exitHandler, Logger log) {
    if (!exitHandler.exitStatus.isDone()) {
      log.info("received signal; shutting down");
    }
    log.atInfo().addKeyValue("name", member.name()).log("closing etcd server");

    Thread closeThread = new Thread(member::close, "tidemark-" + member.name() + "-stop");
    closeThread.setDaemon(true);
    closeThread.start();
    try {
      closeThread.join(SHUTDOWN_TIMEOUT_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (closeThread.isAlive()) {
      log.atInfo()
          .addKeyValue("name", member.name())
          .log("shutdown timed out; exiting, the next start recovers from the Raft log");
      exitHandler.exiting = true;
      member.cancelBackgroundWork();
    } else {
      log.atInfo().addKeyValue("name", member.name()).log("closed etcd server");
    }
    LoggingConfigurator.flush();
  }
}
