package io.tidemark.server.http.gateway;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Cuts a body into the JSON values that stand in it one behind the other, with or without white
 * space between them. Finds where values end, and judges nothing else about them. Not thread-safe.
 */
final class JsonValueSplitter {
  /** More than any message that the parser takes. */
  private static final int MAX_DEPTH = 256;

  private final ByteString body;
  private int position;

  JsonValueSplitter(ByteString body) {
    this.body = body;
  }

  /**
   * The next value as UTF-8 text; null when there is none.
   *
   * @throws BadRequestException when the body ends in the middle of it, or it is nested too deep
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
