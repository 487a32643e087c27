package io.tidemark.server.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.encoder.EncoderBase;
import com.google.gson.stream.JsonWriter;
import io.tidemark.clusterconfig.types.Redaction;
import io.tidemark.common.io.JsonText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Collection;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.slf4j.event.KeyValuePair;

/**
 * Encodes a log event as one line of JSON, with the field names of etcd's log: level, ts, caller
 * and msg. Masks the credentials in URLs, which any component may log as a member's address.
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
    return (JsonText.object(json -> writeFields(json, event)) + "\n")
        .getBytes(StandardCharsets.UTF_8);
  }

  private static void writeFields(JsonWriter json, ILoggingEvent event) throws IOException {
    json.name("level").value(event.getLevel().toString().toLowerCase(Locale.ROOT));
    json.name("ts").value(TIMESTAMP_FORMAT.format(event.getInstant()));
    json.name("caller").value(caller(event.getLoggerName()));
    writeValue(json.name("msg"), event.getFormattedMessage());
    if (event.getKeyValuePairs() != null) {
      for (KeyValuePair pair : event.getKeyValuePairs()) {
        writeValue(json.name(pair.key), pair.value);
      }
    }
    if (event.getThrowableProxy() != null) {
      IThrowableProxy thrown = event.getThrowableProxy();
      if (event.getKeyValuePairs() == null
          || event.getKeyValuePairs().stream().noneMatch(pair -> pair.key.equals("error"))) {
        writeValue(json.name("error"), thrown.getClassName() + ": " + thrown.getMessage());
      }
      writeValue(json.name("stacktrace"), ThrowableProxyUtil.asString(thrown));
    }
  }

  /**
   * Shortens a logger name to its last two parts, such as {@code server/Main}. etcd logs the file
   * and line here, but that would require a stack walk.
   */
  private static String caller(String logger) {
    int simple = logger.lastIndexOf('.');
    int parent = simple <= 0 ? -1 : logger.lastIndexOf('.', simple - 1);
    return logger.substring(parent + 1).replace('.', '/');
  }

  /** Integers, booleans and collections keep their JSON types, as in etcd's log. */
  private static void writeValue(JsonWriter json, @Nullable Object value) throws IOException {
    if (value instanceof Long || value instanceof Integer || value instanceof Boolean) {
      json.jsonValue(value.toString());
    } else if (value instanceof Collection<?> items) {
      json.beginArray();
      for (Object item : items) {
        writeValue(json, item);
      }
      json.endArray();
    } else {
      json.value(Redaction.urls(String.valueOf(value)));
    }
  }
}
