package io.tidemark.clusterconfig.tls;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Reads a certificate, key or CRL file. The JDK's own errors often hold only the file's name. */
final class TlsFile {
  private TlsFile() {}

  /**
   * Blocks on the file.
   *
   * @throws IOException with the file's name and the cause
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
