package io.tidemark.server.logging;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.regex.Pattern;

/**
 * Drops the dumps that Ratis logs when a peer has merely stopped or been deposed, or when this
 * member is starting or stopping. The member reports those events in its own words. Stateless.
 */
final class StoppedPeerFilter extends Filter<ILoggingEvent> {
  private static final Pattern EXPECTED =
      Pattern.compile(
          "ServerNotReadyException| onError, lastRequest.*CANCELLED|Failed to recognize"
              + "|Lost leadership on term|^Follower .*lastRpcResponseTime");

  @Override
  public FilterReply decide(ILoggingEvent event) {
    IThrowableProxy thrown = event.getThrowableProxy();
    boolean expected =
        event.getLoggerName().startsWith("org.apache.ratis.")
            && EXPECTED
                .matcher(
                    event.getFormattedMessage() + (thrown == null ? "" : thrown.getClassName()))
                .find();
    return expected ? FilterReply.DENY : FilterReply.NEUTRAL;
  }
}
