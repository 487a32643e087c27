package io.tidemark.clusterconfig.tls;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Reads a certificate, key or CRL file with descriptive errors. The JDK's exception messages often
 * contain only the file name.
 */
final class TlsFile {
  private TlsFile() {}

  /**
   * Reads the whole file. Blocks on file I/O.
   *
   * @throws IOException with the file name and the cause in its message
   */
  static byte[] read(Path file) throws IOException {
    try {
      return Files.readAllBytes(file);
    } catch (IOException e) {
      throw new IOException("cannot read " + file + ": " + describe(e), e);
    }
  }

  static String describe(IOException failure) {
    if (failure instanceof AccessDeniedException) {
      return "permission denied; make it readable for user " + System.getProperty("user.name");
    }
    return failure instanceof NoSuchFileException
        ? "no such file"
        : String.valueOf(failure.getMessage());
  }
}
