package io.tidemark.mvcc.rocksdb;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;
import org.rocksdb.util.Environment;

/**
 * Loads RocksDB's native library. By default, RocksDB extracts it into the temporary directory and
 * deletes it only when the JVM exits normally. Thread-safe. Blocks on disk I/O.
 */
public final class RocksDbLibrary {
  private static final String NAME = "rocksdb";

  /** The major and minor version in {@code pom.xml}. Others lack options that the store sets. */
  private static final String REQUIRED_VERSION = "11.14";

  private RocksDbLibrary() {}

  /** An application's own dependency may have replaced RocksDB. */
  private static void checkVersion() {
    String found;
    try {
      RocksDB.loadLibrary();
      found = String.valueOf(RocksDB.rocksdbVersion());
    } catch (NoSuchMethodError e) {
      found = "6 or older";
    }
    if (!found.startsWith(REQUIRED_VERSION + ".")) {
      throw new IllegalStateException(
          ("the class path has org.rocksdb:rocksdbjni %s, but Tidemark needs %s; find the other"
                  + " dependency with `mvn dependency:tree`, and declare rocksdbjni %2$s.0 yourself")
              .formatted(found, REQUIRED_VERSION));
    }
  }

  /**
   * Loads the library, extracting it if necessary. Tries the data directory before the temporary
   * directory, because hardened hosts mount the latter read-only or {@code noexec}.
   *
   * @param dataDir the data directory; created if absent
   * @return the directory that worked, to be used for other native libraries
   * @throws IOException if neither directory works; the message includes both errors
   * @throws IllegalStateException if the class path has another major or minor version of RocksDB
   */
  public static Path load(Path dataDir) throws IOException {
    IOException dataDirFailure;
    try {
      loadThrough(Files.createDirectories(dataDir));
      return dataDir;
    } catch (IOException e) {
      dataDirFailure = e;
    }
    Path tmpDir = Path.of(System.getProperty("java.io.tmpdir"));
    try {
      Path privateDir = Files.createTempDirectory(tmpDir, "tidemark-");
      try {
        loadThrough(privateDir);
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

  /**
   * Loads the library from {@code java.library.path}, or else from an extracted file that is
   * deleted as soon as it is mapped. The file has a fixed name, so the next call removes a file
   * left by a killed process.
   *
   * @param directory where to extract the file; must exist and must not be writable by other users
   * @throws IOException if the directory is read-only, full or mounted {@code noexec}; the caller
   *     may try another directory
   */
  private static synchronized void loadThrough(Path directory) throws IOException {
    try {
      NativeLibraryLoader.getInstance().loadLibrary(directory.toAbsolutePath().toString());
    } catch (RuntimeException | UnsatisfiedLinkError e) {
      throw new IOException(e.getMessage(), e);
    } finally {
      Files.deleteIfExists(directory.resolve(Environment.getJniLibraryFileName(NAME)));
    }
    checkVersion();
  }
}
