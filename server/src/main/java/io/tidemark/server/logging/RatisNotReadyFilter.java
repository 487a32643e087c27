package io.tidemark.server.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;

/**
 * Drops the errors, with stack traces, that Ratis logs when a peer's message reaches a member that
 * is starting or stopping. They occur in every graceful shutdown, and the peer retries. Stateless.
 */
final class RatisNotReadyFilter extends Filter<ILoggingEvent> {
  private static final String NOT_READY_EXCEPTION =
      "org.apache.ratis.protocol.exceptions.ServerNotReadyException";

  @Override
  public FilterReply decide(ILoggingEvent event) {
    IThrowableProxy thrown = event.getThrowableProxy();
    return thrown != null
            && thrown.getClassName().equals(NOT_READY_EXCEPTION)
            && event.getLoggerName().startsWith("org.apache.ratis.")
        ? FilterReply.DENY
        : FilterReply.NEUTRAL;
  }
}
