package io.tidemark.server.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.FileAppender;
import ch.qos.logback.core.encoder.EchoEncoder;
import ch.qos.logback.core.encoder.Encoder;
import io.tidemark.clusterconfig.LogRotationConfig;
import io.tidemark.clusterconfig.LoggingConfig;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Configures Logback for the whole process. Each output has a {@link QueueingAppender}. */
public final class LoggingConfigurator {
  /**
   * gRPC warns about client and network errors that the transport already logs with more context.
   * Below INFO, libraries log connection frames, which contain passwords and tokens.
   */
  private static final Map<String, Level> LIBRARY_LEVELS =
      Map.of(
          "org.apache.ratis",
          Level.WARN,
          "io.grpc",
          Level.ERROR,
          "io.netty",
          Level.WARN,
          "org.apache.hc",
          Level.WARN,
          "software.amazon.awssdk",
          Level.WARN);

  private static final long FLUSH_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The appenders in use. The queues include {@code stderr}, even if it is no log output. */
  private record Appenders(
      RateLimitingAppender limiter, QueueingAppender stderr, List<QueueingAppender> queues) {}

  private static volatile @Nullable Appenders appenders;

  private LoggingConfigurator() {}

  /**
   * Replaces the current logging configuration. Must be called before other threads log.
   *
   * @throws IOException if an output is not writable
   */
  public static void configure(LoggingConfig loggingConfig) throws IOException {
    LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
    context.reset();
    setLevels(context, loggingConfig.level());
    QueueingAppender stderr = startAppender("stderr", loggingConfig, context);
    List<QueueingAppender> queues = new ArrayList<>();
    for (String output : loggingConfig.outputs()) {
      boolean isStderr = output.equals("default") || output.equals("stderr");
      queues.add(isStderr ? stderr : startAppender(output, loggingConfig, context));
    }
    RateLimitingAppender limiter =
        new RateLimitingAppender(
            List.copyOf(queues),
            System::nanoTime,
            (task, delay, unit) -> {
              var unused = context.getScheduledExecutorService().schedule(task, delay, unit);
            });
    limiter.setContext(context);
    limiter.addFilter(new StoppedPeerFilter());
    limiter.start();
    context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME).addAppender(limiter);
    JulBridge.installStandalone();
    queues.add(stderr);
    appenders = new Appenders(limiter, stderr, queues);
  }

  /**
   * Runs an action whenever a logged exception was caused by an exhausted heap or metaspace. Must
   * be called after {@link #configure}.
   *
   * @param action runs on the logging thread and must not allocate
   */
  public static void onOutOfMemory(Runnable action) {
    ((LoggerContext) LoggerFactory.getILoggerFactory())
        .addTurboFilter(new OutOfMemoryFilter(action));
  }

  static void setLevels(LoggerContext context, LoggingConfig.Level configured) {
    context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME).setLevel(toLogbackLevel(configured));
    boolean debug = configured == LoggingConfig.Level.DEBUG;
    LIBRARY_LEVELS.forEach(
        (name, level) -> context.getLogger(name).setLevel(debug ? Level.INFO : level));
  }

  /**
   * Writes the lines that are queued or held back by the rate limiter. Call this before the process
   * exits. Blocks for at most one second.
   */
  public static void flush() {
    Appenders current = appenders;
    if (current != null) {
      current.limiter().flush();
      flushQueues();
    }
  }

  /** Like {@link #flush}, for the queued lines only. Allocates nothing. */
  public static void flushQueues() {
    Appenders current = appenders;
    long deadline = System.nanoTime() + FLUSH_TIMEOUT_NANOS;
    for (int i = 0; current != null && i < current.queues().size(); i++) {
      current.queues().get(i).flush(deadline);
    }
  }

  /** Queues text for standard error. Must be called after {@link #configure}. Does not block. */
  public static void printToStderr(byte[] text) {
    Objects.requireNonNull(appenders).stderr().add(text);
  }

  private static Level toLogbackLevel(LoggingConfig.Level level) {
    return switch (level) {
      case DEBUG -> Level.DEBUG;
      case INFO -> Level.INFO;
      case WARN -> Level.WARN;
      case ERROR, PANIC, FATAL -> Level.ERROR;
    };
  }

  static QueueingAppender startAppender(
      String output, LoggingConfig loggingConfig, LoggerContext context) throws IOException {
    QueueingAppender appender =
        new QueueingAppender(
            createEncoder(loggingConfig.format(), context),
            open(output, loggingConfig.rotation(), context));
    appender.setContext(context);
    appender.start();
    return appender;
  }

  private static Consumer<byte[]> open(
      String output, @Nullable LogRotationConfig rotation, LoggerContext context)
      throws IOException {
    if (output.equals("stderr") || output.equals("stdout")) {
      PrintStream stream = output.equals("stdout") ? System.out : System.err;
      return line -> {
        stream.write(line, 0, line.length);
        stream.flush();
      };
    }
    FileAppender<byte[]> file =
        createAppender(output, rotation, Clock.systemDefaultZone(), context);
    file.setEncoder(
        new EchoEncoder<>() {
          @Override
          public byte[] encode(byte[] line) {
            return line;
          }
        });
    file.start();
    if (!file.isStarted()) {
      throw new IOException("open sink \"" + output + "\": not writable");
    }
    return file::doAppend;
  }

  /** Returns an appender that is not started and has no encoder yet. */
  static <E> FileAppender<E> createAppender(
      String output, @Nullable LogRotationConfig rotation, Clock clock, LoggerContext context) {
    FileAppender<E> file =
        rotation == null
            ? new FileAppender<>()
            : new RotatingFileAppender<>(Path.of(output), rotation, clock);
    file.setContext(context);
    file.setFile(output);
    return file;
  }

  private static Encoder<ILoggingEvent> createEncoder(
      LoggingConfig.Format format, LoggerContext context) {
    if (format == LoggingConfig.Format.JSON) {
      JsonLogEncoder json = new JsonLogEncoder();
      json.setContext(context);
      json.start();
      return json;
    }
    ConsoleLogEncoder plain = new ConsoleLogEncoder();
    plain.setContext(context);
    plain.start();
    return plain;
  }
}
