package io.tidemark.server.preflight;

import io.tidemark.mvcc.rocksdb.RocksDbLibrary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Finds a directory through which native libraries can be loaded from their jars, where they are
 * not on {@code java.library.path}. A hardened host mounts its temporary directory read-only or
 * {@code noexec}, so that one is only the second choice. Blocks on the disk.
 */
public final class NativeLibraryLoader {
  private NativeLibraryLoader() {}

  /**
   * Loads RocksDB's library and leaves no file behind.
   *
   * @param dataDir created if it is absent
   * @return the directory that worked, for other libraries
   * @throws IOException if none did, with the error of each
   */
  public static Path load(Path dataDir) throws IOException {
    IOException dataDirFailure;
    try {
      RocksDbLibrary.load(Files.createDirectories(dataDir));
      return dataDir;
    } catch (IOException e) {
      dataDirFailure = e;
    }
    Path tmpDir = Path.of(System.getProperty("java.io.tmpdir"));
    try {
      Path privateDir = Files.createTempDirectory(tmpDir, "tidemark-");
      try {
        RocksDbLibrary.load(privateDir);
      } finally {
        Files.delete(privateDir);
      }
      return tmpDir;
    } catch (IOException e) {
      throw new IOException(
          String.format(
              "cannot load RocksDB's native library through the data directory %s (%s) or the"
                  + " temporary directory %s (%s); make one of them writable and not noexec, or"
                  + " set -Djava.library.path to lib/native of the unpacked distribution",
              dataDir, dataDirFailure, tmpDir, e),
          e);
    }
  }
}
