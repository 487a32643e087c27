package io.tidemark.server.logging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import ch.qos.logback.classic.LoggerContext;
import io.tidemark.clusterconfig.LoggingConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class LoggingConfiguratorTest {
  /** HTTP/2 frames contain passwords and tokens. */
  @ParameterizedTest
  @EnumSource(LoggingConfig.Level.class)
  void noLevelEnablesFrameLogging(LoggingConfig.Level level) {
    LoggerContext context = new LoggerContext();
    LoggingConfigurator.setLevels(context, level);
    for (String library :
        List.of(
            "io.grpc.netty.NettyServerHandler",
            "io.grpc.netty.NettyClientHandler",
            "io.netty.handler.codec.http2.Http2FrameLogger")) {
      assertFalse(context.getLogger(library).isDebugEnabled(), library);
    }
  }

  @TempDir Path directory;

  /** Must fail at startup; otherwise the missing log would go unnoticed until it is needed. */
  @Test
  void rejectsUnwritableOutput() throws Exception {
    Path file = Files.createFile(directory.resolve("file"));
    for (Path path : List.of(directory, file.resolve("below.log"))) {
      String output = path.toString();
      LoggingConfig loggingConfig =
          new LoggingConfig(
              LoggingConfig.Level.INFO, LoggingConfig.Format.JSON, List.of(output), null, null);
      IOException rejection =
          assertThrows(
              IOException.class,
              () -> LoggingConfigurator.startAppender(output, loggingConfig, new LoggerContext()));
      assertEquals("open sink \"" + output + "\": not writable", rejection.getMessage());
    }
  }
}
