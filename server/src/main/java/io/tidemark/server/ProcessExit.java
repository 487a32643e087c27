package io.tidemark.server;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import sun.misc.Signal;

/**
 * Ends the process of a member, and remembers the status, which a shutdown hook cannot find out
 * otherwise. Thread-safe.
 */
final class ProcessExit {
  private static final int SIGNAL_BASE = 128;

  private static volatile int status = 1;

  private ProcessExit() {}

  /**
   * Makes SIGTERM exit with 0, because systemd and container runtimes report the JVM's 143 as a
   * failure. The other signals keep their usual status.
   */
  static void handleSignals() {
    try {
      Signal.handle(new Signal("TERM"), signal -> exit(0));
      Signal.handle(new Signal("INT"), signal -> exit(SIGNAL_BASE + signal.getNumber()));
      Signal.handle(new Signal("HUP"), signal -> exit(SIGNAL_BASE + signal.getNumber()));
    } catch (IllegalArgumentException e) {
      // With -Xrs, the signals keep their default action.
    }
  }

  /** Runs the shutdown hooks and exits. A second call waits for the first. */
  static synchronized void exit(int exitStatus) {
    status = exitStatus;
    System.exit(exitStatus);
  }

  /**
   * Exits at once, from a shutdown hook. Even {@link Runtime#halt} runs RocksDB's destructors,
   * which wait for a flush with its many fsyncs. Does not return.
   */
  @SuppressWarnings("restricted") // RocksDB needs native access anyway.
  static void exitWithoutCleanup() {
    Linker linker = Linker.nativeLinker();
    try {
      linker
          .downcallHandle(
              linker.defaultLookup().findOrThrow("_exit"),
              FunctionDescriptor.ofVoid(ValueLayout.JAVA_INT))
          .invokeExact(status);
    } catch (Throwable e) {
      throw new IllegalStateException("cannot call the C library's _exit", e);
    }
  }
}
