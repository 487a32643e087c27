package io.tidemark.server;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives back what the launcher asked of the system: on few cores a member that starts goes before
 * the threads that serve its neighbours' clients. That ends when it serves itself, or is slow to.
 *
 * <p>Niceness belongs to threads, and a new one has its creator's.
 */
final class HeadStart {
  private static final Logger LOG = LoggerFactory.getLogger(HeadStart.class);

  /** Set by the launcher if there is a head start: the niceness to go back to. */
  private static final String USUAL = "tidemark.usual.niceness";

  private static final long LONGEST_SECONDS = 15;

  /**
   * What all other threads wait for stays a little ahead of them: compiled code, free memory, and
   * entries that are applied. How the names of these threads begin.
   */
  private static final List<String> AWAITED =
      List.of("C1 Compiler", "VM Thread", "GC Thread", "tidemark-apply-");

  private static final int AHEAD = 4;

  /**
   * What keeps a core for long while no call waits for it stays behind, with a quarter of a usual
   * thread's share. Beside one such thread a put took 3.7 ms if it was ahead, 2.6 as an equal, 1.5
   * so.
   */
  private static final List<String> PATIENT =
      List.of("C2 Compiler", "rocksdb:", "tidemark-cursor", "tidemark-count-");

  private static final int BEHIND = 6;
  private static final int NICEST = 19;

  /**
   * What it has to do can wait until the member serves, and would take a third of a start's time.
   */
  private static final String LATER = "C2 Compiler";

  private static final String ANY = "";

  private static final Path TASKS = Path.of("/proc/self/task");
  private static final int LOOKS_MAX = 100;

  /** Place of the niceness among what {@code stat} says of a task after its name. */
  private static final int NICENESS = 16;

  private HeadStart() {}

  /**
   * Ends the head start, if there is one, when this future completes, or some seconds from now. To
   * be called as early as can be.
   */
  static void endWith(CompletableFuture<Void> ready) {
    Integer usual = Integer.getInteger(USUAL);
    if (usual == null) {
      return;
    }
    Thread waiter = new Thread(() -> end(ready, usual), "tidemark-head-start");
    waiter.setDaemon(true);
    waiter.start();
  }

  private static void end(CompletableFuture<Void> ready, int usual) {
    try {
      giveBack(usual, LATER);
      try {
        ready.get(LONGEST_SECONDS, TimeUnit.SECONDS);
      } catch (TimeoutException | ExecutionException | CancellationException e) {
        LOG.debug("the head start ends before the member serves", e);
      }
      // Whoever is still ahead may have started others since they were listed.
      int looks = 0;
      while (giveBack(usual, ANY)) {
        if (++looks == LOOKS_MAX) {
          throw new IOException("renice changes nothing");
        }
      }
    } catch (IOException e) {
      LOG.warn("failed to reset thread priorities after start", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Returns whether there was anything to give back.
   *
   * @param threads how the names of those begin that it is about
   */
  private static boolean giveBack(int usual, String threads)
      throws IOException, InterruptedException {
    Map<Integer, List<String>> ahead = new HashMap<>();
    try (DirectoryStream<Path> tasks = Files.newDirectoryStream(TASKS)) {
      for (Path task : tasks) {
        String stat = stat(task);
        int name = stat.indexOf('(') + 1;
        int niceness = Math.min(NICEST, usual + offset(stat.substring(name)));
        if (stat.startsWith(threads, name) && niceness(stat) < niceness) {
          ahead
              .computeIfAbsent(niceness, none -> new ArrayList<>())
              .add(String.valueOf(task.getFileName()));
        }
      }
    }
    for (Map.Entry<Integer, List<String>> tasks : ahead.entrySet()) {
      List<String> command = new ArrayList<>(List.of("renice", tasks.getKey().toString(), "-p"));
      command.addAll(tasks.getValue());
      new ProcessBuilder(command)
          .redirectErrorStream(true)
          .redirectOutput(ProcessBuilder.Redirect.DISCARD)
          .start()
          .waitFor();
    }
    return !ahead.isEmpty();
  }

  private static int offset(String name) {
    if (PATIENT.stream().anyMatch(name::startsWith)) {
      return BEHIND;
    }
    return AWAITED.stream().anyMatch(name::startsWith) ? -AHEAD : 0;
  }

  /** Empty if the task has ended. */
  private static String stat(Path task) {
    try {
      return Files.readString(task.resolve("stat"));
    } catch (IOException ended) {
      return "";
    }
  }

  private static int niceness(String stat) {
    if (stat.isEmpty()) {
      return Integer.MAX_VALUE;
    }
    return Integer.parseInt(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[NICENESS]);
  }
}
