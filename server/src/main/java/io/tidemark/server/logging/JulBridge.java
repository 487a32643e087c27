package io.tidemark.server.logging;

import io.grpc.Grpc;
import java.util.List;
import java.util.logging.Filter;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogManager;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Forwards java.util.logging, which gRPC and other libraries use, to SLF4J. Records below a warning
 * become debug messages, because any client can cause them. Thread-safe.
 */
public final class JulBridge extends Handler {
  private static final JulBridge INSTANCE = new JulBridge();

  /** Stops a loop if SLF4J's backend is java.util.logging. */
  private static final ThreadLocal<Boolean> FORWARDING = ThreadLocal.withInitial(() -> false);

  // The loggers are kept here, because java.util.logging refers to them only weakly.
  private static final Logger SHADED = Logger.getLogger("io.tidemark.shaded");

  /** The loggers that report failed connections and calls. A logger inherits no filter. */
  private static final List<Logger> SHARED =
      Stream.of(
              "io.grpc.internal.AbstractClientStream",
              "io.grpc.internal.ClientCallImpl",
              "io.grpc.internal.ManagedChannelImpl",
              "io.grpc.internal.SerializeReentrantCallsDirectExecutor",
              "io.grpc.internal.SerializingExecutor",
              "io.grpc.internal.ServerCallImpl",
              "io.grpc.netty.NettyClientHandler",
              "io.grpc.netty.NettyServerHandler",
              "io.grpc.netty.NettyServerStream",
              "io.grpc.netty.NettyServerTransport.connections",
              "io.opentelemetry.exporter.otlp.internal.GrpcExporter")
          .map(Logger::getLogger)
          .toList();

  private JulBridge() {}

  /** Forwards all warnings and errors of the JVM, for a standalone member. */
  static void installStandalone() {
    LogManager.getLogManager().reset();
    Logger root = Logger.getLogger("");
    root.setLevel(Level.WARNING);
    root.addHandler(INSTANCE);
  }

  /**
   * Forwards the records of embedded members, and none of the application's. Idempotent. Call it at
   * each start, because the application may have reset java.util.logging.
   */
  public static synchronized void installEmbedded() {
    if (Grpc.class.getName().startsWith(SHADED.getName())) {
      SHADED.setUseParentHandlers(false);
      if (!List.of(SHADED.getHandlers()).contains(INSTANCE)) {
        SHADED.addHandler(INSTANCE);
      }
      return;
    }
    for (Logger logger : SHARED) {
      if (!(logger.getFilter() instanceof MemberThreadFilter)) {
        logger.setFilter(new MemberThreadFilter(logger.getFilter()));
      }
    }
  }

  @Override
  public void publish(LogRecord entry) {
    if (FORWARDING.get()) {
      Stream.of(Logger.getLogger("").getHandlers())
          .filter(handler -> !(handler instanceof JulBridge))
          .forEach(handler -> handler.publish(entry));
      return;
    }
    FORWARDING.set(true);
    try {
      forward(entry);
    } finally {
      FORWARDING.remove();
    }
  }

  private static void forward(LogRecord entry) {
    org.slf4j.Logger log = LoggerFactory.getLogger(String.valueOf(entry.getLoggerName()));
    String message = new SimpleFormatter().formatMessage(entry);
    if (entry.getLevel().intValue() >= Level.SEVERE.intValue()) {
      log.error(message, entry.getThrown());
    } else if (entry.getLevel().intValue() >= Level.WARNING.intValue()) {
      log.warn(message, entry.getThrown());
    } else {
      log.debug(message, entry.getThrown());
    }
  }

  @Override
  public void flush() {}

  @Override
  public void close() {}

  /** Diverts the records of a member's threads, and leaves the others to the previous filter. */
  private record MemberThreadFilter(@Nullable Filter previous) implements Filter {
    @Override
    public boolean isLoggable(LogRecord entry) {
      if (Thread.currentThread().getName().startsWith("tidemark-") && !FORWARDING.get()) {
        INSTANCE.publish(entry);
        return false;
      }
      return previous == null || previous.isLoggable(entry);
    }
  }
}
