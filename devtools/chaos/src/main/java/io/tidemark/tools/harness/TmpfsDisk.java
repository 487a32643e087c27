package io.tidemark.tools.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** A small tmpfs mount for disk-full tests. Requires permission to mount. The methods block. */
public final class TmpfsDisk implements AutoCloseable {
  private static final String SIZE = "160m";

  private final Path mountPoint;

  private TmpfsDisk(Path mountPoint) {
    this.mountPoint = mountPoint;
  }

  /** Mounts a tmpfs, creating the mount point if necessary. */
  public static TmpfsDisk mount(Path mountPoint) {
    try {
      Files.createDirectories(mountPoint);
      if (!run(
          "mount", "-t", "tmpfs", "-o", "size=" + SIZE, "tidemark-it", mountPoint.toString())) {
        throw new IOException("failed to mount tmpfs on " + mountPoint);
      }
      return new TmpfsDisk(mountPoint);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Changes the size of a mounted tmpfs. */
  public static void resize(Path mountPoint, int mebibytes) throws IOException {
    if (!run("mount", "-o", "remount,size=" + mebibytes + "m", mountPoint.toString())) {
      throw new IOException("failed to resize the tmpfs on " + mountPoint);
    }
  }

  /** Returns whether this process has permission to mount. */
  public static boolean isAvailable() {
    try {
      Path probe = Files.createTempDirectory("small-disk");
      try (TmpfsDisk disk = mount(probe)) {
        return Files.isDirectory(disk.mountPoint);
      } catch (UncheckedIOException e) {
        return false;
      } finally {
        Files.delete(probe);
      }
    } catch (IOException e) {
      return false;
    }
  }

  private static boolean run(String... args) {
    try {
      Process process =
          new ProcessBuilder(args)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      return process.waitFor(10, TimeUnit.SECONDS) && process.exitValue() == 0;
    } catch (IOException e) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  @Override
  public void close() {
    if (!run("umount", mountPoint.toString())) {
      run("umount", "-l", mountPoint.toString());
    }
  }
}
