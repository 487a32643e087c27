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
  private static final int MAX_DEPTH = 256;

  private final ByteString body;
  private int position;

  JsonValueSplitter(ByteString body) {
    this.body = body;
  }

  /**
   * Returns the next value, decoded as UTF-8, or null at the end of the body.
   *
   * @throws BadRequestException if the value is truncated or nested too deeply
   */
  @Nullable String next() throws BadRequestException {
    while (position < body.size() && isWhitespace(body.byteAt(position))) {
      position++;
    }
    if (position == body.size()) {
      return null;
    }
    int start = position;
    position = findEnd(start);
    return body.substring(start, position).toStringUtf8();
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
    boolean inString = false;
    for (int i = start; i < body.size(); i++) {
      byte b = body.byteAt(i);
      if (inString) {
        if (b == '\\') {
          i++;
        } else if (b == '"') {
          inString = false;
        }
      } else if (b == '"') {
        inString = true;
      } else if (b == '{' || b == '[') {
        depth++;
        if (depth > MAX_DEPTH) {
          throw new BadRequestException("exceeded max depth");
        }
      } else if (b == '}' || b == ']') {
        depth--;
      }
      if (depth == 0 && !inString) {
        return i + 1;
      }
    }
    throw new BadRequestException("unexpected EOF");
  }

  private static boolean isWhitespace(byte b) {
    return b == ' ' || b == '\n' || b == '\r' || b == '\t';
  }
}
