package io.tidemark.server;

import java.lang.invoke.MethodHandle;
import java.lang.reflect.Array;
import java.util.Optional;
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
   * which wait for a flush with its many fsyncs. Returns only on a JDK without {@code
   * java.lang.foreign}, which is also why that is called by reflection.
   */
  static void exitWithoutCleanup() {
    try {
      Class<?> linkerType = foreign("Linker");
      Object linker = linkerType.getMethod("nativeLinker").invoke(null);
      Object libc = linkerType.getMethod("defaultLookup").invoke(linker);
      Optional<?> symbol =
          (Optional<?>)
              foreign("SymbolLookup").getMethod("find", String.class).invoke(libc, "_exit");
      Object parameters = Array.newInstance(foreign("MemoryLayout"), 1);
      Array.set(parameters, 0, foreign("ValueLayout").getField("JAVA_INT").get(null));
      Class<?> descriptorType = foreign("FunctionDescriptor");
      Object descriptor =
          descriptorType.getMethod("ofVoid", parameters.getClass()).invoke(null, parameters);
      Object options = Array.newInstance(foreign("Linker$Option"), 0);
      Object exit =
          linkerType
              .getMethod(
                  "downcallHandle", foreign("MemorySegment"), descriptorType, options.getClass())
              .invoke(linker, symbol.orElseThrow(), descriptor, options);
      ((MethodHandle) exit).invokeExact(status);
    } catch (Throwable unavailable) {
      // The caller goes on with an ordinary exit.
    }
  }

  private static Class<?> foreign(String name) throws ClassNotFoundException {
    return Class.forName("java.lang.foreign." + name);
  }
}
