package io.tidemark.clusterconfig.tls;

import io.tidemark.clusterconfig.types.Redaction;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import org.snakeyaml.engine.v2.api.YamlUnicodeReader;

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
      throw new IOException("cannot read " + Redaction.path(file) + ": " + describe(e));
    }
  }

  /**
   * Returns the Base64 body of each PEM block whose label matches the regular expression. As in Go,
   * a damaged block does not affect the others; Bouncy Castle's {@code PemReader} would fail on it.
   */
  static List<String> pemBlocks(Path file, String label) throws IOException {
    return Pattern.compile("-----BEGIN (" + label + ")-----([^-]*)-----END \\1-----")
        .matcher(text(read(file)))
        .results()
        .map(block -> block.group(2))
        .toList();
  }

  /**
   * Decodes a file in the encoding that a configuration file would have. Invalid bytes are
   * replaced, which the YAML reader refuses to do, because Go allows any bytes between PEM blocks.
   */
  static String text(byte[] contents) throws IOException {
    try (YamlUnicodeReader reader = new YamlUnicodeReader(new ByteArrayInputStream(contents))) {
      var unused = reader.read(new char[0]); // selects the encoding
      return new String(contents, reader.getEncoding());
    }
  }

  /** Skips the escaped line breaks of a JSON string too, whose letters would pass as Base64. */
  static byte[] decode(String pemBlock) {
    return Base64.getMimeDecoder().decode(pemBlock.replace("\\r", "").replace("\\n", ""));
  }

  static String describe(IOException failure) {
    if (failure instanceof AccessDeniedException) {
      return "permission denied; make it readable for user " + System.getProperty("user.name");
    }
    return failure instanceof NoSuchFileException
        ? "no such file"
        : String.valueOf(
            failure instanceof FileSystemException named
                ? named.getReason()
                : failure.getMessage());
  }
}
