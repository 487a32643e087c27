package io.tidemark.clusterconfig;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.Reader;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Path;
import org.snakeyaml.engine.v2.api.YamlUnicodeReader;

/** Decodes a password file, in the encodings that a configuration file may have. Stateless. */
public final class PasswordFile {
  private PasswordFile() {}

  /**
   * Returns the text without its byte order mark and its final line breaks. Spaces are part of the
   * password.
   *
   * @param file names the contents in an error
   * @throws IOException if the contents are not text; the message has the file, the cause and the
   *     remedy, and none of the contents
   */
  public static String decode(Path file, byte[] contents) throws IOException {
    String text;
    try (Reader reader = new YamlUnicodeReader(new ByteArrayInputStream(contents))) {
      text = reader.readAllAsString();
    } catch (CharacterCodingException e) {
      throw notText(file, "invalid");
    }
    // UTF-16 without a byte order mark is often valid UTF-8, but nobody could type that password.
    if (text.contains("\0")) {
      throw notText(file, "NUL");
    }
    return text.replaceFirst("[\r\n]+\\z", "");
  }

  private static IOException notText(Path file, String kind) {
    return new IOException(
        "%s has %s characters; save it as UTF-8, or as UTF-16 with a byte order mark"
            .formatted(file, kind));
  }
}
