package io.tidemark.server.http.gateway;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Splits a body into consecutive JSON values, with or without whitespace between them. It only
 * finds the boundaries of values and does not validate them. Not thread-safe.
 */
final class JsonValueSplitter {
  /**
   * JSON nesting beyond which a body is rejected; deeper than any message that protobuf's parser
   * accepts.
   */
  private static final int MAX_DEPTH = 512;

  /**
   * A longer string must be ASCII, as base64 is. One other character would double the size of each
   * of the copies that the parser makes.
   */
  private static final int MAX_TEXT_BYTES = 256 * 1024;

  private final ByteString body;
  private int position;

  JsonValueSplitter(ByteString body) {
    this.body = body;
  }

  /**
   * Returns the next value, or null at the end of the body.
   *
   * @throws BadRequestException if the value is truncated or exceeds a limit
   */
  @Nullable ByteString next() throws BadRequestException {
    while (position < body.size() && isWhitespace(body.byteAt(position))) {
      position++;
    }
    if (position == body.size()) {
      return null;
    }
    int start = position;
    position = findEnd(start);
    return body.substring(start, position);
  }

  private int findEnd(int start) throws BadRequestException {
    byte first = body.byteAt(start);
    if (first != '{' && first != '[' && first != '"') {
      int end = start + 1;
      while (end < body.size() && !isWhitespace(body.byteAt(end)) && body.byteAt(end) != '{') {
        end++;
      }
      return end;
    }
    int depth = 0;

    for (int i = start; i < body.size(); i++) {
      byte b = body.byteAt(i);
      if (b == '"') {
        i = findClosingQuote(i);
      } else if (b == '{' || b == '[') {
        depth++;
        if (depth > MAX_DEPTH) {
          throw new BadRequestException("exceeded max depth");
        }
      } else if (b == '}' || b == ']') {
        depth--;
      }
      if (depth == 0) {
        return i + 1;
      }
    }
    throw new BadRequestException("unexpected EOF");
  }

  private int findClosingQuote(int start) throws BadRequestException {
    boolean wide = false;
    for (int i = start + 1; i < body.size(); i++) {
      byte b = body.byteAt(i);
      if (b == '"') {
        if (wide && i - start > MAX_TEXT_BYTES) {
          throw new BadRequestException("a string above 256 KiB must be ASCII: use gRPC");
        }
        return i;
      }
      wide |= b < 0;
      if (b == '\\' && ++i + 2 < body.size() && body.byteAt(i) == 'u') {
        wide |= body.byteAt(i + 1) != '0' || body.byteAt(i + 2) != '0';
      }
    }
    throw new BadRequestException("unexpected EOF");
  }

  private static boolean isWhitespace(byte b) {
    return b == ' ' || b == '\n' || b == '\r' || b == '\t';
  }
}
