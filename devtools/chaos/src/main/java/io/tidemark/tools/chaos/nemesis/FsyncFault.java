package io.tidemark.tools.chaos.nemesis;

import io.tidemark.tools.harness.ProcessCluster;
import io.tidemark.tools.process.MemberProcess;
import io.tidemark.tools.process.TimeoutScale;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Makes a member's fsync calls fail or stall. A member must exit after an fsync error, and must
 * keep running if fsync is only slow.
 */
final class FsyncFault extends MemberFault {
  private static final Duration EXIT_TIMEOUT = TimeoutScale.scale(Duration.ofSeconds(30));
  private static final Duration TRACE_TIMEOUT = TimeoutScale.scale(Duration.ofSeconds(10));

  private final String effect;
  private final boolean fatal;
  private @Nullable StraceInjector injector;
  private int exitCode = -1;

  private FsyncFault(ProcessCluster cluster, int target, String effect, boolean fatal) {
    super(cluster, target, /* forcesElection= */ fatal);
    this.effect = effect;
    this.fatal = fatal;
  }

  static Fault error(ProcessCluster cluster, int target) {
    return new FsyncFault(cluster, target, "error=EIO", true);
  }

  /** Returns a fault that delays each fsync by {@code delay}. */
  static Fault delay(ProcessCluster cluster, int target, Duration delay) {
    return new FsyncFault(cluster, target, "delay_enter=" + delay.toNanos() / 1_000, false);
  }

  @Override
  public void inject() {
    MemberProcess process = cluster.member(target);
    Path trace = cluster.directory().resolve("trace-" + process.pid() + "-" + System.nanoTime());
    injector = new StraceInjector(process.pid(), effect, trace);
    if (fatal) {
      exitCode = process.awaitExit(EXIT_TIMEOUT);
    }
  }

  @Override
  public String evidence() {
    long injectedCalls = awaitInjectedCalls();
    if (injectedCalls == 0) {
      return "";
    }
    String calls = injectedCalls + " calls with " + effect;
    if (!fatal) {
      return calls;
    }
    boolean reported = cluster.member(target).recentOutput().contains("tidemark: fatal error: ");
    return exitCode == 1 && reported ? calls + ", member exited" : "";
  }

  /**
   * Waits for an injected call to appear in the trace, which happens only once the delayed call has
   * returned.
   */
  private long awaitInjectedCalls() {
    StraceInjector currentInjector = injector;
    long deadline = System.nanoTime() + TRACE_TIMEOUT.toNanos();
    long calls = 0;
    while (currentInjector != null && calls == 0 && System.nanoTime() < deadline) {
      calls = currentInjector.injectedCalls();
      LockSupport.parkNanos(20_000_000);
    }
    return calls;
  }

  @Override
  public void heal() {
    if (injector != null) {
      injector.close();
    }
    if (fatal) {
      cluster.member(target).start();
    }
  }
}
