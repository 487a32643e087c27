package io.tidemark.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Libraries change a JVM when they are first used, so only a fresh one shows their effects. */
@Tag("slow")
class FreshJvmTest {
  private static final String LOGBACK =
      """
      <configuration>
        <appender name="file" class="ch.qos.logback.core.FileAppender">
          <file>log</file>
          <encoder><pattern>%level %logger %msg%n</pattern></encoder>
        </appender>
        <root level="WARN"><appender-ref ref="file" /></root>
      </configuration>
      """;

  @Test
  void membersLeaveTheJvmUnchangedAndLogOnlyThroughSlf4j(@TempDir Path directory) throws Exception {
    Path output = directory.resolve("output");
    Process jvm =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "--add-opens=java.base/java.lang=ALL-UNNAMED",
                "--add-opens=java.base/java.security=ALL-UNNAMED",
                "-Djava.io.tmpdir=" + Files.createDirectory(directory.resolve("tmp")),
                "-Dlogback.configurationFile="
                    + Files.writeString(directory.resolve("logback.xml"), LOGBACK),
                "--class-path=" + System.getProperty("java.class.path"),
                HostApplication.class.getName(),
                directory.toString())
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      boolean exited = jvm.waitFor(2, TimeUnit.MINUTES);
      // The JDK warns about native access. A record of java.util.logging has another line too.
      assertEquals("", Files.readString(output).replaceAll("(?m)^WARNING: .*", "").strip());
      assertTrue(exited, "a thread keeps the JVM alive");
      assertEquals(0, jvm.exitValue());
    } finally {
      jvm.destroyForcibly();
    }
    String log = Files.readString(directory.resolve("log"));
    assertEquals(3, log.lines().filter(line -> line.endsWith(" uncaught exception")).count(), log);
    assertTrue(log.contains("WARN io.grpc.netty.NettyServerHandler Stream Error"), log);
  }
}
