package io.tidemark.server.logging;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.spi.FilterReply;
import java.io.IOException;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.junit.jupiter.api.Test;

/** Tests that the errors of a graceful shutdown are dropped and real errors are kept. */
final class StoppedPeerFilterTest {
  private static final String RATIS = "org.apache.ratis.server.RaftServer$Division";

  @Test
  void dropsOnlyRatisReportsOfAServerThatIsNotReady() {
    assertEquals(FilterReply.DENY, decide(RATIS, new ServerNotReadyException("CLOSING")));
    assertEquals(FilterReply.NEUTRAL, decide(RATIS, new IOException("disk")));
    assertEquals(
        FilterReply.NEUTRAL, decide("io.tidemark.server.Main", new ServerNotReadyException("NEW")));
  }

  private static FilterReply decide(String logger, Throwable thrown) {
    return new StoppedPeerFilter()
        .decide(
            new LoggingEvent(
                "", new LoggerContext().getLogger(logger), Level.ERROR, "", thrown, new Object[0]));
  }
}
