package io.tidemark.server.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;

/**
 * Drops what Ratis logs, as an error with a stack trace, when a peer's message reaches a member
 * that is starting or stopping. That happens in every orderly shutdown, and the peer retries.
 * Stateless.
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
