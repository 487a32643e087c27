package io.tidemark.ctl.cli;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/**
 * Replaces the characters that a terminal would obey or hide with escapes. Other text is unchanged,
 * backslashes included, so escaping twice does no harm. Stateless.
 *
 * <p>A character that JSON allows within a string gets JSON's escape, so JSON keeps its meaning.
 */
public final class Escapes {
  private static final HexFormat HEX = HexFormat.of();
  private static final int ZERO_WIDTH_NON_JOINER = 0x200c;
  private static final int ZERO_WIDTH_JOINER = 0x200d;

  private Escapes() {}

  /** Returns text that stays within its line and its table cell. */
  public static String field(String text) {
    return lines(text).replace("\n", "\\n").replace("\t", "\\t");
  }

  /** Like {@link #field(String)}, and also escapes the bytes that are not UTF-8. */
  public static String field(ByteString bytes) {
    return field(decode(bytes));
  }

  /** Like {@link #field(ByteString)}, but keeps line feeds and tabs. */
  public static String lines(ByteString bytes) {
    return lines(decode(bytes));
  }

  /** Returns whether the bytes are ASCII that {@link #lines} would not change, without decoding. */
  public static boolean isPlainAscii(byte[] bytes, int offset, int length) {
    for (int i = offset; i < offset + length; i++) {
      byte next = bytes[i];
      if ((next < ' ' || next > '~') && next != '\n' && next != '\t') {
        return false;
      }
    }
    return true;
  }

  private static String lines(String text) {
    StringBuilder escaped = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); ) {
      int codePoint = text.codePointAt(i);
      i += Character.charCount(codePoint);
      if (isInert(codePoint)) {
        escaped.appendCodePoint(codePoint);
      } else if (codePoint < ' ') {
        escaped.append("\\x").append(HEX.toHexDigits((byte) codePoint));
      } else {
        for (char unit : Character.toChars(codePoint)) {
          escaped.append("\\u").append(HEX.toHexDigits(unit));
        }
      }
    }
    return escaped.toString();
  }

  private static boolean isInert(int codePoint) {
    return switch (Character.getType(codePoint)) {
      case Character.CONTROL -> codePoint == '\n' || codePoint == '\t';
      // Persian, Indic scripts and emoji are spelled with the joiners.
      case Character.FORMAT -> codePoint == ZERO_WIDTH_NON_JOINER || codePoint == ZERO_WIDTH_JOINER;
      case Character.LINE_SEPARATOR, Character.PARAGRAPH_SEPARATOR -> false;
      default -> true;
    };
  }

  private static String decode(ByteString bytes) {
    if (bytes.isValidUtf8()) {
      return bytes.toStringUtf8();
    }
    CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
    ByteBuffer in = bytes.asReadOnlyByteBuffer();
    CharBuffer text = CharBuffer.allocate(bytes.size() * "\\xff".length());
    while (in.hasRemaining()) {
      CoderResult result = decoder.decode(in, text, true);
      if (result.isError()) {
        text.put("\\x").put(HEX.toHexDigits(in.get()));
      }
    }
    return text.flip().toString();
  }
}
