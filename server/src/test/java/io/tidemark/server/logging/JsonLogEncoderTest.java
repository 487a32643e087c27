package io.tidemark.server.logging;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.slf4j.event.KeyValuePair;

final class JsonLogEncoderTest {
  @Test
  void recordIsOneLineInEtcdsFields() {
    LoggingEvent event = new LoggingEvent();
    event.setLevel(Level.WARN);
    event.setInstant(Instant.parse("2026-01-02T03:04:05.678901234Z"));
    event.setLoggerName("io.tidemark.server.transport.TransportServer");
    event.setMessage("a \"quoted\"\\ {}\n\u0001 é");
    event.setArgumentArray(new Object[] {"text"});
    event.setKeyValuePairs(
        List.of(
            new KeyValuePair("member", "m1"),
            new KeyValuePair("term", 2L),
            new KeyValuePair("urls", List.of("a", "b"))));
    assertEquals(
        "{\"level\":\"warn\",\"ts\":\"2026-01-02T03:04:05.678901Z\",\"caller\":\"transport/TransportServer\","
            + "\"msg\":\"a \\\"quoted\\\"\\\\ text\\n\\u0001 é\",\"member\":\"m1\","
            + "\"term\":2,\"urls\":[\"a\",\"b\"]}\n",
        new String(new JsonLogEncoder().encode(event), StandardCharsets.UTF_8));
  }
}
