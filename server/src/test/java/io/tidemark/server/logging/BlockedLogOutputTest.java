package io.tidemark.server.logging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.raftcore.fixtures.FreePorts;
import io.tidemark.server.Main;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs a member whose standard streams and log file are a full pipe, beside one working output. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("slow")
class BlockedLogOutputTest {
  @TempDir Path directory;

  private final List<Process> processes = new CopyOnWriteArrayList<>();
  private final String clientUrl = "http://127.0.0.1:" + FreePorts.take();

  @BeforeEach
  void fillPipe() throws Exception {
    assertEquals(0, shell("mkfifo full").waitFor());
    // Opened for reading too, the pipe needs no reader.
    var unused = shell("exec yes 1<>full");
  }

  @AfterEach
  void killProcesses() {
    processes.forEach(process -> process.destroyForcibly().onExit().join());
  }

  @Test
  void memberServesAndStopsOnSigterm() throws Exception {
    Process member = startMember();
    BufferedReader log = member.inputReader(StandardCharsets.UTF_8);
    assertTrue(log.lines().anyMatch(line -> line.contains("ready to serve client requests")));

    // The apply thread logs this change.
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(clientUrl + "/v3/auth/role/add"))
            .version(HttpClient.Version.HTTP_1_1)
            .POST(HttpRequest.BodyPublishers.ofString("{\"name\":\"r\"}"))
            .build();
    assertEquals(
        200,
        HttpClient.newHttpClient()
            .send(request, HttpResponse.BodyHandlers.discarding())
            .statusCode());
    assertTrue(log.lines().anyMatch(line -> line.contains("created a role")));

    assertTrue(member.toHandle().destroy());
    assertTrue(
        log.lines().anyMatch(line -> line.matches(".*(closed etcd server|shutdown timed out).*")));
    assertEquals(0, member.waitFor());
  }

  @Test
  void memberReportsAFailureAndExits() throws Exception {
    Files.createFile(directory.resolve("data"));
    Process member = startMember();
    assertTrue(
        member
            .inputReader(StandardCharsets.UTF_8)
            .lines()
            .anyMatch(line -> line.contains("failed to start")));
    assertEquals(1, member.waitFor());
  }

  private Process startMember() throws IOException {
    return shell(
        "exec \"$@\" 3>&1 >full 2>full",
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-XX:TieredStopAtLevel=1",
        // The warnings of the JDK itself would block the start.
        "--enable-native-access=ALL-UNNAMED",
        "-Dsun.misc.unsafe.memory.access=allow",
        Runtime.version().feature() >= 26 ? "--enable-final-field-mutation=ALL-UNNAMED" : "-ea",
        "-cp",
        System.getProperty("java.class.path"),
        Main.class.getName(),
        "--data-dir=data",
        "--log-outputs=stderr,stdout,full,/dev/fd/3",
        "--listen-client-urls=" + clientUrl,
        "--advertise-client-urls=" + clientUrl,
        "--listen-peer-urls=http://127.0.0.1:" + FreePorts.take());
  }

  private Process shell(String script, String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of("sh", "-c", script, "sh"));
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
    builder.environment().keySet().retainAll(Set.of("PATH"));
    Process process = builder.start();
    processes.add(process);
    return process;
  }
}
