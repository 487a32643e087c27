package io.tidemark.mvcc.rocksdb;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.util.Environment;

/**
 * Loads RocksDB's native library. By default, RocksDB extracts it into the temporary directory and
 * deletes it only when the JVM exits normally. Thread-safe. Blocks on disk I/O.
 */
public final class RocksDbLibrary {
  private static final String NAME = "rocksdb";

  private RocksDbLibrary() {}

  /**
   * Loads the library from {@code java.library.path}, or else from an extracted file that is
   * deleted as soon as it is mapped. The file has a fixed name, so the next call removes a file
   * left by a killed process.
   *
   * @param directory where to extract the file; must exist and must not be writable by other users
   * @throws IOException if the directory is read-only, full or mounted {@code noexec}; the caller
   *     may try another directory
   */
  public static synchronized void load(Path directory) throws IOException {
    try {
      NativeLibraryLoader.getInstance().loadLibrary(directory.toAbsolutePath().toString());
    } catch (RuntimeException | UnsatisfiedLinkError e) {
      throw new IOException(e.getMessage(), e);
    } finally {
      Files.deleteIfExists(directory.resolve(Environment.getJniLibraryFileName(NAME)));
    }
  }
}
