package io.tidemark.server.preflight;

import io.tidemark.mvcc.rocksdb.RocksDbLibrary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Finds a directory to which native libraries can be extracted from their jars when they are not on
 * {@code java.library.path}. Tries the data directory before the temporary directory, because
 * hardened hosts mount the latter read-only or {@code noexec}. Blocks on disk I/O.
 */
public final class NativeLibraryLoader {
  private NativeLibraryLoader() {}

  /**
   * Loads RocksDB's native library and removes the extracted file.
   *
   * @param dataDir the data directory; created if absent
   * @return the directory that worked, to be used for other native libraries
   * @throws IOException if neither directory works; the message includes both errors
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
