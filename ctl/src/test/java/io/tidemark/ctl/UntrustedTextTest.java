package io.tidemark.ctl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonParser;
import io.tidemark.ctl.client.GlobalOptions;
import io.tidemark.ctl.command.CliContext;
import io.tidemark.ctl.output.TextOutput;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nothing that a user has named or stored, and no log record, acts on the terminal. */
@Tag("slow")
final class UntrustedTextTest {
  private static final String TEXT =
      "a\033[2J\r\b"
          + Character.toString(0x9b)
          + Character.toString(0x202e)
          + Character.toString(0xe0041)
          + "\177\nFORGED";

  private static final Pattern ACTS = Pattern.compile("[\\p{Cc}\\p{Cf}&&[^\n\t]]|(?m)^FORGED");

  /** These write stored bytes unchanged, unless the output is a terminal. */
  private static final List<String> DATA_COMMANDS =
      List.of("get k", "put k v --prev-kv", "del k --prev-kv", "watch k");

  private static final List<String> OTHER_COMMANDS =
      List.of(
          "member list",
          "member add $ --peer-urls=http://127.0.0.1:1",
          "member remove unknown",
          "member list --hex",
          "endpoint status",
          "lease timetolive 1 --keys",
          "user list",
          "user get $",
          "user get $ --detail",
          "user grant-role $ $",
          "user delete $",
          "role list",
          "role get $",
          "role add $",
          "role revoke-permission $ $",
          "watchers",
          "du",
          "quota list",
          "quota delete $",
          "top --once --interval=1ms",
          "history k");

  private static String run(EchoingServer server, String line, boolean terminal) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    TextOutput out = new TextOutput(new PrintStream(bytes, true, UTF_8), terminal);
    TextOutput err = new TextOutput(out.raw(), false); // without progress bars
    CtlMain.run(
        ProgramName.TIDEMARKCTL,
        Stream.of(line.split(" ", -1)).map(word -> word.replace("$", TEXT)).toArray(String[]::new),
        Map.of("TIDEMARKCTL_ENDPOINTS", server.endpoint()),
        new CliContext(new GlobalOptions(), InputStream.nullInputStream(), out, err));
    return bytes.toString(UTF_8);
  }

  private static void assertInert(EchoingServer server, String line, boolean terminal) {
    String output = run(server, line, terminal);
    assertFalse(ACTS.matcher(output).find(), () -> line + " printed " + output);
    assertFalse(output.contains("\tat "), () -> line + " printed " + output);
  }

  @Test
  void responsesAndErrorsStayText() throws IOException {
    for (boolean fails : new boolean[] {false, true}) {
      try (EchoingServer server = new EchoingServer(TEXT, fails)) {
        for (String line :
            Stream.concat(DATA_COMMANDS.stream(), OTHER_COMMANDS.stream()).toList()) {
          String shown = run(server, line, true);
          assertTrue(shown.contains("FORGED"), () -> line + " printed " + shown);
          for (String format : fails ? List.of("simple") : List.of("simple", "table", "json")) {
            assertInert(server, line + " -w " + format, true);
          }
          if (OTHER_COMMANDS.contains(line)) {
            assertInert(server, line, false);
          }
        }
      }
    }
  }

  @Test
  void pipeGetsStoredBytesAndJsonKeepsItsMeaning() throws IOException {
    try (EchoingServer server = new EchoingServer(TEXT, false)) {
      assertEquals(TEXT + "\n" + TEXT + "\n", run(server, "get k", false));
      assertTrue(run(server, "watch k", false).contains("PUT\n" + (TEXT + "\n").repeat(4)));
      var json = JsonParser.parseString(run(server, "user list -w json", true));
      assertEquals(TEXT, json.getAsJsonObject().getAsJsonArray("users").get(0).getAsString());
    }
  }

  /** The configuration makes gRPC and Netty log during any command. */
  @Test
  void librariesDoNotLog(@TempDir Path directory) throws IOException {
    Path config =
        Files.writeString(
            directory.resolve("logging.properties"),
            """
            handlers=java.util.logging.ConsoleHandler
            java.util.logging.ConsoleHandler.level=ALL
            io.grpc.level=ALL
            io.netty.level=ALL
            """);
    try (EchoingServer server = new EchoingServer("a", false)) {
      Process ctl =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-cp",
                  System.getProperty("java.class.path"),
                  "-XX:TieredStopAtLevel=1",
                  "--enable-native-access=ALL-UNNAMED",
                  "-Dsun.misc.unsafe.memory.access=allow",
                  "-Djava.util.logging.config.file=" + config,
                  CtlMain.class.getName(),
                  "--endpoints=" + server.endpoint(),
                  "--command-timeout=1m",
                  "get",
                  "k")
              .redirectErrorStream(true)
              .start();
      assertEquals("a\na\n", new String(ctl.getInputStream().readAllBytes(), UTF_8));
    }
  }
}
