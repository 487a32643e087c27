package io.tidemark.server.logging;

import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import io.tidemark.clusterconfig.types.Redaction;
import java.nio.charset.StandardCharsets;

/**
 * Encodes a log event as plain text. Masks the credentials in URLs, like {@link JsonLogEncoder}.
 */
final class ConsoleLogEncoder extends PatternLayoutEncoder {
  ConsoleLogEncoder() {
    setPattern("%d{ISO8601}\t%level\t%logger{0}\t%msg\t%kvp%n%ex");
  }

  @Override
  public byte[] encode(ILoggingEvent event) {
    return Redaction.urls(getLayout().doLayout(event)).getBytes(StandardCharsets.UTF_8);
  }
}
