package io.tidemark.it.differential;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.abort;

import io.tidemark.clusterconfig.ConfigResult;
import io.tidemark.clusterconfig.MemberConfig;
import io.tidemark.it.differential.SettingsRow.Invocation;
import io.tidemark.it.support.RequiresEtcd37;
import io.tidemark.it.support.ResourceIntensive;
import io.tidemark.server.Member;
import io.tidemark.tools.process.Await;
import io.tidemark.tools.process.EtcdBinaries;
import io.tidemark.tools.process.ExternalCommand;
import io.tidemark.tools.process.Product;
import java.io.IOException;
import java.net.BindException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Starts etcd 3.7 and Tidemark on every row of {@code settings.txt}. A server has started once it
 * reports itself healthy. Many rows are about defaults, so they run one at a time on etcd's default
 * ports. {@code -Dsettings.rows=REGEX} selects rows by section or text.
 */
@Tag("long")
@RequiresEtcd37
@ResourceIntensive
final class SettingsDifferentialIT {
  private static final Duration START_TIMEOUT = Duration.ofSeconds(30);
  private static final List<Integer> PORTS = List.of(2379, 2380, 2381, 2382);

  /** Gives rows that enable TLS a plaintext health endpoint. */
  private static final Map<String, String> METRICS_URL =
      Map.of("listen-metrics-urls", "http://127.0.0.1:2381");

  /**
   * Matches settings that need a separate process, because they depend on its working directory,
   * logging or heap.
   */
  private static final Pattern NEEDS_PROCESS = Pattern.compile("--(log-|\\w+-dir|max-request)");

  /**
   * Configurations that have already started. Many rows are different spellings of the same one.
   */
  private static final Set<String> startedConfigs = new HashSet<>();

  private static Map<String, String> placeholders = Map.of();

  @TempDir Path directory;

  @BeforeAll
  static void prepare(@TempDir Path certificates) throws IOException {
    for (int port : PORTS) {
      try {
        new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
      } catch (BindException e) {
        abort("port " + port + " is in use");
      }
    }
    placeholders = SettingsRow.sharedPlaceholders(certificates);
  }

  static Stream<SettingsRow> rows() throws IOException {
    Pattern selected = Pattern.compile(System.getProperty("settings.rows", ""));
    return SettingsRow.readAll().stream()
        .filter(row -> selected.matcher(row.section() + " " + row).find());
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("rows")
  void etcd(SettingsRow template) throws Exception {
    SettingsRow row = template.replace(placeholders);
    Map<String, String> defaults = new HashMap<>(METRICS_URL);
    if (!row.settings().contains("heartbeat-interval")
        && !row.settings().contains("election-timeout")) {
      // A single-member etcd waits for an election timeout at startup, so shorten it.
      defaults.putAll(Map.of("heartbeat-interval", "2", "election-timeout", "10"));
    }
    assertProcessStarts(
        row.outcome().etcdStarts(),
        EtcdBinaries.directory().resolve("etcd"),
        row.invocation(directory, defaults));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("rows")
  void tidemark(SettingsRow template) throws Exception {
    SettingsRow row = template.replace(placeholders);
    Invocation invocation = row.invocation(directory, METRICS_URL);
    boolean expected = row.outcome().tidemarkStarts();
    if (!(invocation.readConfig() instanceof ConfigResult.Valid valid)) {
      assertFalse(expected, () -> invocation.readConfig().toString());
    } else if (!expected || NEEDS_PROCESS.matcher(row.settings()).find()) {
      assertProcessStarts(expected, Product.script("tidemark"), invocation);
    } else {
      assertMemberStarts(valid.config());
    }
  }

  private void assertMemberStarts(MemberConfig config) throws Exception {
    String key = config.toString().replace(directory.toString(), "");
    if (startedConfigs.contains(key)) {
      return;
    }
    try (Member member = Member.start(config)) {
      member.ready().get(START_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
      assertTrue(isHealthy());
    }
    startedConfigs.add(key);
  }

  private void assertProcessStarts(boolean expected, Path program, Invocation invocation)
      throws Exception {
    ExternalCommand.Running server =
        ExternalCommand.of(program.toString())
            .withArgs(invocation.args().toArray(String[]::new))
            .env(invocation.env())
            .inDirectory(Files.createDirectory(directory.resolve("cwd")))
            .start(directory.resolve("output.log"));
    try {
      Await.until(
          "the server to exit or to be healthy",
          START_TIMEOUT,
          () -> !server.process().isAlive() || isHealthy());
      assertEquals(expected, server.process().isAlive(), server.output()::tail);
    } finally {
      server.process().destroyForcibly().waitFor();
    }
  }

  private static boolean isHealthy() {
    return isHealthy(2381) || isHealthy(2379);
  }

  private static boolean isHealthy(int port) {
    try {
      URI url = URI.create("http://127.0.0.1:" + port + "/health?exclude=NOSPACE");
      HttpURLConnection connection = (HttpURLConnection) url.toURL().openConnection(Proxy.NO_PROXY);
      connection.setReadTimeout(1000);
      try {
        return connection.getResponseCode() == HttpURLConnection.HTTP_OK;
      } finally {
        connection.disconnect();
      }
    } catch (IOException e) {
      return false;
    }
  }
}
