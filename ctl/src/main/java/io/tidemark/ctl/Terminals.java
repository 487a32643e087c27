package io.tidemark.ctl;

import java.io.Console;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Tells whether a standard stream of this process is a terminal. The JDK knows only whether both
 * input and output are, so this asks Linux first.
 */
final class Terminals {
  private Terminals() {}

  static boolean isStandardOutput() {
    return Files.isDirectory(Path.of("/proc/self/fd"))
        ? isTerminal(1)
        : isInteractive(System.console());
  }

  static boolean isStandardError() {
    return isTerminal(2);
  }

  private static boolean isTerminal(int descriptor) {
    try {
      String target = Files.readSymbolicLink(Path.of("/proc/self/fd/" + descriptor)).toString();
      return target.startsWith("/dev/pts/")
          || target.startsWith("/dev/tty")
          || target.equals("/dev/console");
    } catch (IOException | UnsupportedOperationException e) {
      return false;
    }
  }

  private static boolean isInteractive(@Nullable Console console) {
    return console != null && console.isTerminal();
  }
}
