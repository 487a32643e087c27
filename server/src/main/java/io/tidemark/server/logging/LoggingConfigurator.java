package io.tidemark.server.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.FileAppender;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.util.Duration;
import ch.qos.logback.core.util.FileSize;
import io.tidemark.clusterconfig.LogRotationConfig;
import io.tidemark.clusterconfig.LoggingConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.logging.Handler;
import java.util.logging.LogManager;
import java.util.logging.LogRecord;
import java.util.logging.SimpleFormatter;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Configures Logback for the whole process. */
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
    List<Appender<ILoggingEvent>> outputs = new ArrayList<>();
    for (String output : loggingConfig.outputs()) {
      outputs.add(startAppender(output, loggingConfig, context));
    }
    RateLimitingAppender limiter =
        new RateLimitingAppender(
            outputs,
            System::nanoTime,
            (task, delay, unit) -> {
              var unused = context.getScheduledExecutorService().schedule(task, delay, unit);
            });
    limiter.setContext(context);
    limiter.addFilter(new RatisNotReadyFilter());
    limiter.start();
    context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME).addAppender(limiter);
    forwardJavaLogging();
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

  /** Writes the lines that the rate limiter is holding back. Call this before the process exits. */
  public static void flush() {
    LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
    context
        .getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME)
        .iteratorForAppenders()
        .forEachRemaining(
            appender -> {
              if (appender instanceof RateLimitingAppender limiter) {
                limiter.flush();
              }
            });
  }

  private static Level toLogbackLevel(LoggingConfig.Level level) {
    return switch (level) {
      case DEBUG -> Level.DEBUG;
      case INFO -> Level.INFO;
      case WARN -> Level.WARN;
      case ERROR, PANIC, FATAL -> Level.ERROR;
    };
  }

  static OutputStreamAppender<ILoggingEvent> startAppender(
      String output, LoggingConfig loggingConfig, LoggerContext context) throws IOException {
    OutputStreamAppender<ILoggingEvent> appender =
        createAppender(output, loggingConfig.rotation(), Clock.systemDefaultZone(), context);
    appender.setEncoder(createEncoder(loggingConfig.format(), context));
    appender.start();
    if (!appender.isStarted()) {
      throw new IOException("open sink \"" + output + "\": not writable");
    }
    return appender;
  }

  /** Returns an appender that is not started and has no encoder yet. */
  static OutputStreamAppender<ILoggingEvent> createAppender(
      String output, @Nullable LogRotationConfig rotation, Clock clock, LoggerContext context) {
    if (output.equals("default") || output.equals("stderr") || output.equals("stdout")) {
      ConsoleAppender<ILoggingEvent> console = new ConsoleAppender<>();
      console.setTarget(output.equals("stdout") ? "System.out" : "System.err");
      console.setContext(context);
      return console;
    }
    if (rotation != null) {
      return createRollingAppender(output, rotation, clock, context);
    }
    FileAppender<ILoggingEvent> file = new FileAppender<>();
    file.setContext(context);
    file.setFile(output);
    return file;
  }

  private static FileAppender<ILoggingEvent> createRollingAppender(
      String output, LogRotationConfig rotation, Clock clock, LoggerContext context) {
    SizeBasedTriggeringPolicy<ILoggingEvent> size = new SizeBasedTriggeringPolicy<>();
    size.setContext(context);
    size.setMaxFileSize(new FileSize(rotation.maxMegabytes() * FileSize.MB_COEFFICIENT));
    // By default Logback checks the file size only once a minute.
    size.setCheckIncrement(Duration.buildByMilliseconds(0));
    size.start();
    LogRotationPolicy rotationPolicy = new LogRotationPolicy(Path.of(output), rotation, clock);
    rotationPolicy.setContext(context);
    rotationPolicy.start();
    RollingFileAppender<ILoggingEvent> file = new RollingFileAppender<>();
    file.setContext(context);
    file.setFile(output);
    file.setTriggeringPolicy(size);
    file.setRollingPolicy(rotationPolicy);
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
    PatternLayoutEncoder plain = new PatternLayoutEncoder();
    plain.setContext(context);
    plain.setPattern("%d{ISO8601}\t%level\t%logger{0}\t%msg\t%kvp%n%ex");
    plain.start();
    return plain;
  }

  /** Forwards java.util.logging, which gRPC and its copy shaded into Ratis use, to SLF4J. */
  private static void forwardJavaLogging() {
    LogManager.getLogManager().reset();
    java.util.logging.Logger root = java.util.logging.Logger.getLogger("");
    root.setLevel(java.util.logging.Level.WARNING);
    root.addHandler(new JulBridgeHandler());
  }

  private static final class JulBridgeHandler extends Handler {
    @Override
    public void publish(LogRecord entry) {
      org.slf4j.Logger log = LoggerFactory.getLogger(String.valueOf(entry.getLoggerName()));
      String message = new SimpleFormatter().formatMessage(entry);
      if (entry.getLevel().intValue() >= java.util.logging.Level.SEVERE.intValue()) {
        log.error(message, entry.getThrown());
      } else {
        log.warn(message, entry.getThrown());
      }
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }
}
