package io.tidemark.tools.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A Linux memory cgroup, v1 or v2, without swap. As in a container, the limit includes the page
 * cache, and the kernel kills a process that needs more. Thread-safe.
 */
public final class MemoryCgroup implements AutoCloseable {
  private static final Path ROOT = Path.of("/sys/fs/cgroup");

  private final Path directory;
  private final boolean v1;

  private MemoryCgroup(Path directory, boolean v1) {
    this.directory = directory;
    this.v1 = v1;
  }

  /**
   * Creates an empty cgroup.
   *
   * @throws IOException if this machine or user cannot create memory cgroups
   */
  public static MemoryCgroup create(long limitBytes) throws IOException {
    String own = Files.readString(Path.of("/proc/self/cgroup"));
    Matcher v1 = Pattern.compile("(?m)^\\d+:memory:/(.*)$").matcher(own);
    boolean isV1 = v1.find();
    // In v2, a cgroup that contains processes cannot pass a controller on to its children, so the
    // new cgroup is a sibling of this JVM's.
    Path parent =
        isV1
            ? ROOT.resolve("memory").resolve(v1.group(1))
            : Path.of(ROOT + own.substring(own.indexOf("0::") + 3, own.lastIndexOf('/')));
    MemoryCgroup cgroup = new MemoryCgroup(Files.createTempDirectory(parent, "tidemark-"), isV1);
    try {
      cgroup.setLimit(limitBytes);
      Path swap = cgroup.directory.resolve(isV1 ? "memory.swappiness" : "memory.swap.max");
      if (Files.exists(swap)) {
        Files.writeString(swap, "0");
      }
    } catch (IOException e) {
      cgroup.close();
      throw new IOException("the memory controller is not available in " + parent, e);
    }
    return cgroup;
  }

  public void setLimit(long bytes) throws IOException {
    Files.writeString(
        directory.resolve(v1 ? "memory.limit_in_bytes" : "memory.max"),
        Long.toString(bytes),
        StandardOpenOption.WRITE);
  }

  /**
   * Returns the words to put before a command, so that it runs in this cgroup with the same PID.
   */
  public List<String> commandPrefix() {
    return List.of(
        "sh", "-c", "echo $$ >\"$0\" && exec \"$@\"", directory.resolve("cgroup.procs").toString());
  }

  /** Returns whether the kernel has killed a process of this cgroup for lack of memory. */
  public boolean hadOomKill() {
    try {
      return Files.readAllLines(directory.resolve(v1 ? "memory.oom_control" : "memory.events"))
          .stream()
          .anyMatch(line -> line.matches("oom_kill [1-9].*"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Deletes the cgroup, whose processes must have exited. */
  @Override
  public void close() {
    try {
      Files.deleteIfExists(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
