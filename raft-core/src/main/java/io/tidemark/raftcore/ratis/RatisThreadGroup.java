package io.tidemark.raftcore.ratis;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import io.tidemark.common.concurrent.UncaughtExceptionLogger;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.Daemon;

/**
 * Makes the threads that Ratis creates behave like the member's others: they do not keep the JVM
 * alive, and their uncaught exceptions are logged.
 */
final class RatisThreadGroup extends ThreadGroup {
  RatisThreadGroup(String peerId) {
    super(peerId);
  }

  /**
   * Runs a task on a daemon thread of this group, and waits for it. The threads of Ratis's pools
   * inherit both properties from the thread that first uses them.
   */
  <T> T call(Callable<T> task) throws IOException {
    FutureTask<T> result = new FutureTask<>(task);
    String name = "tidemark-" + getName() + "-ratis-start";
    Daemon.newBuilder().setThreadGroup(this).setName(name).setRunnable(result).build().start();
    try {
      return Objects.requireNonNull(Uninterruptibles.getUninterruptibly(result));
    } catch (ExecutionException e) {
      Throwable cause = Objects.requireNonNull(e.getCause());
      Throwables.throwIfUnchecked(cause);
      throw cause instanceof IOException io ? io : new IOException(cause);
    }
  }

  /** Starts a server through {@link #call}. */
  void start(RaftServer server) throws IOException {
    var unused =
        call(() -> {
          server.start();
          return server;
        });
  }

  @Override
  public void uncaughtException(Thread thread, Throwable cause) {
    // A thread of a shared pool, such as the common fork-join pool, can inherit this group too.
    if (thread instanceof Daemon || thread.getName().startsWith(getName())) {
      UncaughtExceptionLogger.INSTANCE.uncaughtException(thread, cause);
    } else {
      super.uncaughtException(thread, cause);
    }
  }
}
