package io.tidemark.server;

import io.tidemark.clusterconfig.ConfigResult;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.clusterconfig.MemberConfigReader;
import io.tidemark.raftcore.FaultAdvice;
import io.tidemark.raftcore.FaultHandler;
import io.tidemark.raftcore.concurrent.Futures;
import io.tidemark.raftcore.faultpoint.FaultPoint;
import io.tidemark.raftcore.faultpoint.FaultPointServer;
import io.tidemark.server.log.ProcessLog;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.security.Security;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one member as a process.
 *
 * <p>Exit status: 0 after help or version and when the member was removed from its cluster, 1 when
 * the member can't start or can't go on, 2 for a wrong configuration, 128 + n when signal n ended
 * it. A signal hands leadership over first.
 */
public final class Main {
  private static final int FAILED = 1;
  private static final int BAD_CONFIGURATION = 2;

  private static final String READY = "ready to serve client requests";

  /** As a Go program that panics. */
  private static final int PANICKED = 2;

  /**
   * From the signal to the end. Hand-over takes up to half of it. What isn't closed by then is left
   * as a crash would leave it, which the next start copes with.
   */
  private static final long STOP_MILLIS = 1_800;

  /** Where our Netty and Ratis's copy extract their libraries, and delete them once loaded. */
  private static final List<String> NETTY_WORKDIRS =
      List.of("io.netty.native.workdir", "org.apache.ratis.thirdparty.io.netty.native.workdir");

  private Main() {}

  /** Entry point. */
  public static void main(String[] args) {
    shortenDnsCaches();
    Thread ahead = new Thread(Main::goAhead, "tidemark-ahead");
    ahead.setDaemon(true);
    ahead.start();
    int status = MemberConfigReader.read(args, System.getenv()).on(new Start());
    System.out.flush();
    System.exit(status);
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
  private static final class Start implements ConfigResult.Cases<Integer> {
    @Override
    public Integer valid(ConfigResult.Valid valid) {
      try {
        ProcessLog.configure(valid.config().logging());
      } catch (IOException e) {
        System.err.println("tidemark: error verifying flags, " + e.getMessage());
        return BAD_CONFIGURATION;
      }
      Logger log = LoggerFactory.getLogger(Main.class);
      Thread.setDefaultUncaughtExceptionHandler(
          (thread, cause) ->
              log.atError()
                  .addKeyValue("thread", thread.getName())
                  .setCause(cause)
                  .log("uncaught exception"));
      valid.warnings().forEach(log::warn);
      return run(valid.config(), log);
    }

    @Override
    public Integer invalid(ConfigResult.Invalid invalid) {
      List<String> problems = invalid.problems();
      problems.forEach(problem -> System.err.println("tidemark: " + problem));
      System.err.println("tidemark: see --help");
      return BAD_CONFIGURATION;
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
  private static void faultPoints(Logger log) throws IOException {
    String address = System.getenv().getOrDefault("GOFAIL_HTTP", "");
    String assignments = System.getenv().getOrDefault("GOFAIL_FAILPOINTS", "");
    if (address.isEmpty() && assignments.isEmpty()) {
      return;
    }
    FaultPoint.endBy(
        message -> {
          System.err.println("tidemark: " + message);
          Runtime.getRuntime().halt(PANICKED);
        });
    try {
      for (String unknown : FaultPoint.setAll(assignments)) {
        log.atWarn()
            .addKeyValue("name", unknown)
            .log("ignored an unknown failpoint in GOFAIL_FAILPOINTS");
      }
    } catch (IllegalArgumentException e) {
      throw new IOException(
          "GOFAIL_FAILPOINTS must be NAME=TERMS[;NAME=TERMS]...: " + e.getMessage(), e);
    }
    if (!address.isEmpty()) {
      var unused = FaultPointServer.listen(address);
      log.atWarn()
          .addKeyValue("address", address)
          .log("fault points are enabled; any client of this address can crash the member");
    }
  }

  /** Before any class of RocksDB or Netty is used, which would extract its library elsewhere. */
  private static void loadNativeLibraries(MemberConfig config) throws IOException {
    DataDirValidator.validate(config); // not even a transient file goes into a foreign directory
    String directory = NativeLibraries.load(config.dataDir()).toAbsolutePath().toString();
    for (String property : NETTY_WORKDIRS) {
      System.setProperty(property, System.getProperty(property, directory));
    }
  }

  private static int run(MemberConfig config, Logger log) {
    CompletableFuture<Void> serves = new CompletableFuture<>();
    HeadStart.endWith(serves);
    End end = new End(log);
    Member member;
    try {
      loadNativeLibraries(config);
      faultPoints(log);
      member = Member.start(config, end);
    } catch (IOException | RuntimeException e) {
      log.error("member {} can't start: {}", config.name(), e.getMessage(), e);
      System.err.println("tidemark: can't start: " + e.getMessage());
      return FAILED;
    }
    Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(member, end, log), "tidemark-stop"));
    Futures.logFailure(
        member
            .ready()
            .thenRun(
                () -> {
                  log.atInfo()
                      .addKeyValue("member", config.name())
                      .addKeyValue("client-urls", config.urls().listenClient())
                      .log(READY);
                  if (config.bootstrap().forceNewCluster()) {
                    // scripts/recover waits for it, and the log may go anywhere
                    System.err.println("tidemark: " + READY);
                  }
                  serves.complete(null);
                }));
    return end.status.join();
  }

  /**
   * Does what the start would have to wait for later, beside what it does first. Whoever asks for
   * services or resources opens every jar, and Ratis announces itself to the JVM's management while
   * it opens the log: together a tenth of a start.
   */
  private static void goAhead() {
    var unused = ClassLoader.getSystemResource("in/no/jar");
    var unusedToo = ManagementFactory.getPlatformMBeanServer();
  }

  /** Waits for the member's own reason to end. */
  private static final class End implements FaultHandler {
    private final Logger log;
    private final CompletableFuture<Integer> status = new CompletableFuture<>();

    /** A fault of what was let go unfinished is none. */
    private volatile boolean over;

    End(Logger log) {
      this.log = log;
    }

    @Override
    public void onFault(String member, String what, Throwable cause) {
      if (over) {
        return;
      }
      log.error("member {} can't go on: {}", member, what, cause);
      System.err.println("tidemark: can't go on: " + what + ": " + FaultAdvice.of(cause));
      status.complete(FAILED);
    }

    @Override
    public void onRemoved(String member) {
      log.atWarn()
          .addKeyValue("name", member)
          .addKeyValue("error", "the member has been permanently removed from the cluster")
          .log("server error");
      log.warn("data-dir used by this member must be removed");
      status.complete(0);
    }
  }

  /** Bounded: whatever hangs, the process ends. */
  private static void stop(Member member, End end, Logger log) {
    if (!end.status.isDone()) {
      log.info("received signal; shutting down");
    }
    log.atInfo().addKeyValue("name", member.name()).log("closing etcd server");

    Thread closing = new Thread(member::close, "tidemark-" + member.name() + "-stop");
    closing.setDaemon(true);
    closing.start();
    try {
      closing.join(STOP_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (closing.isAlive()) {
      log.atInfo()
          .addKeyValue("name", member.name())
          .log("shutdown timed out; exiting, the next start recovers from the Raft log");
      end.over = true;
      member.endBackgroundWork();
    } else {
      log.atInfo().addKeyValue("name", member.name()).log("closed etcd server");
    }
    ProcessLog.flush();
  }
}
