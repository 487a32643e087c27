package io.tidemark.tools.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A Linux cgroup, v1 or v2. Thread-safe. */
public final class Cgroup implements AutoCloseable {
  private static final Path ROOT = Path.of("/sys/fs/cgroup");

  private final Path directory;
  private final boolean v1;

  private Cgroup(Path directory, boolean v1) {
    this.directory = directory;
    this.v1 = v1;
  }

  /**
   * Creates an empty cgroup without swap. As in a container, the limit includes the page cache, and
   * the kernel kills a process that needs more.
   *
   * @throws IOException if this machine or user cannot create memory cgroups
   */
  public static Cgroup withMemoryLimit(long limitBytes) throws IOException {
    Cgroup cgroup = create("memory");
    try {
      cgroup.setLimit(limitBytes);
      Path swap = cgroup.directory.resolve(cgroup.v1 ? "memory.swappiness" : "memory.swap.max");
      if (Files.exists(swap)) {
        Files.writeString(swap, "0");
      }
    } catch (IOException e) {
      cgroup.close();
      throw new IOException("the memory controller is not available in " + cgroup.directory, e);
    }
    return cgroup;
  }

  /**
   * Creates an empty cgroup whose processes together get the same share of the CPU as its siblings.
   *
   * @throws IOException if this machine or user cannot create one
   */
  public static Cgroup withDefaultCpuWeight() throws IOException {
    Cgroup cgroup = create("cpu");
    if (!Files.exists(cgroup.directory.resolve(cgroup.v1 ? "cpu.shares" : "cpu.weight"))) {
      cgroup.close();
      throw new IOException("the CPU controller is not available in " + cgroup.directory);
    }
    return cgroup;
  }

  /**
   * Creates an empty cgroup whose processes are throttled above this many thousandths of a core,
   * with Kubernetes' period of 100 ms.
   *
   * @throws IOException if this machine or user cannot create one
   */
  public static Cgroup withCpuLimit(int millicores) throws IOException {
    Cgroup cgroup = withDefaultCpuWeight();
    try {
      Files.writeString(
          cgroup.directory.resolve(cgroup.v1 ? "cpu.cfs_quota_us" : "cpu.max"),
          Integer.toString(millicores * 100),
          StandardOpenOption.WRITE);
    } catch (IOException e) {
      cgroup.close();
      throw e;
    }
    return cgroup;
  }

  private static Cgroup create(String controller) throws IOException {
    String own = Files.readString(Path.of("/proc/self/cgroup"));
    Matcher v1 = Pattern.compile("(?m)^\\d+:" + controller + "(?:,\\w+)*:/(.*)$").matcher(own);
    boolean isV1 = v1.find();
    // In v2, a cgroup that contains processes cannot pass a controller on to its children, so the
    // new cgroup is a sibling of this JVM's.
    Path parent =
        isV1
            ? ROOT.resolve(controller).resolve(v1.group(1))
            : Path.of(ROOT + own.substring(own.indexOf("0::") + 3, own.lastIndexOf('/')));
    return new Cgroup(Files.createTempDirectory(parent, "tidemark-"), isV1);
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
