package io.tidemark.server.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.encoder.EncoderBase;
import java.nio.charset.StandardCharsets;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Collection;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.KeyValuePair;

/**
 * Encodes a log event as one line of JSON, with the field names of etcd's log: level, ts, caller
 * and msg.
 */
final class JsonLogEncoder extends EncoderBase<ILoggingEvent> {
  private static final DateTimeFormatter TIMESTAMP_FORMAT =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSSSSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  @Override
  public byte[] headerBytes() {
    return new byte[0];
  }

  @Override
  public byte[] footerBytes() {
    return new byte[0];
  }

  @Override
  public byte[] encode(ILoggingEvent event) {
    StringBuilder line = new StringBuilder(160);
    line.append('{');
    appendField(line, "level", event.getLevel().toString().toLowerCase(Locale.ROOT));
    appendField(line, "ts", TIMESTAMP_FORMAT.format(event.getInstant()));
    appendField(line, "caller", caller(event.getLoggerName()));
    appendField(line, "msg", event.getFormattedMessage());
    if (event.getKeyValuePairs() != null) {
      for (KeyValuePair pair : event.getKeyValuePairs()) {
        appendField(line, pair.key, pair.value);
      }
    }
    if (event.getThrowableProxy() != null) {
      IThrowableProxy thrown = event.getThrowableProxy();
      if (event.getKeyValuePairs() == null
          || event.getKeyValuePairs().stream().noneMatch(pair -> pair.key.equals("error"))) {
        appendField(line, "error", thrown.getClassName() + ": " + thrown.getMessage());
      }
      appendField(line, "stacktrace", ThrowableProxyUtil.asString(thrown));
    }
    line.append("}\n");
    return line.toString().getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Returns the logger's last package and class name. Finding the source line would require a stack
   * walk.
   */
  private static String caller(String logger) {
    int simple = logger.lastIndexOf('.');
    int parent = simple <= 0 ? -1 : logger.lastIndexOf('.', simple - 1);
    return logger.substring(parent + 1).replace('.', '/');
  }

  private static void appendField(StringBuilder line, String name, @Nullable Object value) {
    if (line.length() > 1) {
      line.append(',');
    }
    appendQuoted(line, name);
    line.append(':');
    appendValue(line, value);
  }

  /** Integers, booleans and collections keep their JSON types, as in etcd's log. */
  private static void appendValue(StringBuilder line, @Nullable Object value) {
    if (value instanceof Long || value instanceof Integer || value instanceof Boolean) {
      line.append(value);
    } else if (value instanceof Collection<?> items) {
      line.append('[');
      String separator = "";
      for (Object item : items) {
        appendValue(line.append(separator), item);
        separator = ",";
      }
      line.append(']');
    } else {
      appendQuoted(line, String.valueOf(value));
    }
  }

  private static void appendQuoted(StringBuilder line, String text) {
    line.append('"');
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      switch (c) {
        case '"' -> line.append("\\\"");
        case '\\' -> line.append("\\\\");
        case '\n' -> line.append("\\n");
        case '\r' -> line.append("\\r");
        case '\t' -> line.append("\\t");
        default -> {
          if (c < ' ') {
            line.append(String.format(Locale.ROOT, "\\u%04x", (int) c));
          } else {
            line.append(c);
          }
        }
      }
    }
    line.append('"');
  }
}
