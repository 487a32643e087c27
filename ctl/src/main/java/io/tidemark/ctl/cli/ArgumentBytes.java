package io.tidemark.ctl.cli;

import com.google.protobuf.ByteString;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/**
 * Carries binary keys and values from a transaction script through the argument parser, which needs
 * strings. As in Python's {@code surrogateescape} (PEP 383), a lone low surrogate stands for a
 * byte. Stateless.
 */
public final class ArgumentBytes {
  private static final int ESCAPE = 0xDC00;

  private ArgumentBytes() {}

  /** Returns the text of valid UTF-8, and otherwise escapes every byte that is not ASCII. */
  public static String decode(ByteString bytes) {
    String text = bytes.toStringUtf8();
    if (text.indexOf('\uFFFD') < 0) {
      return text;
    }
    StringBuilder escaped = new StringBuilder();
    for (byte next : bytes.toByteArray()) {
      escaped.appendCodePoint(next < 0 ? ESCAPE + (next & 0xff) : next);
    }
    return escaped.toString();
  }

  /** Like {@link #decode}, for bytes that were read as ISO 8859-1. */
  public static String decodeLatin1(String bytes) {
    return decode(ByteString.copyFrom(bytes, StandardCharsets.ISO_8859_1));
  }

  /** Reverses {@link #decode}. */
  public static ByteString encode(String text) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    for (int codePoint : text.codePoints().toArray()) {
      if (isEscape(codePoint)) {
        bytes.write(codePoint - ESCAPE);
      } else {
        bytes.writeBytes(Character.toString(codePoint).getBytes(StandardCharsets.UTF_8));
      }
    }
    return ByteString.copyFrom(bytes.toByteArray());
  }

  /** Returns whether the code point stands for a byte. */
  private static boolean isEscape(int codePoint) {
    return (codePoint & ~0xff) == ESCAPE;
  }
}
