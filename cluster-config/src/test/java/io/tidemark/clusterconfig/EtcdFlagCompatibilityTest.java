package io.tidemark.clusterconfig;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks that a setting either has the same meaning as in etcd or is rejected with an error that
 * names it.
 */
final class EtcdFlagCompatibilityTest {
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "name, n\uFFFDde, not valid UTF-8",
    "data-dir, \uFFFD, not valid UTF-8",
    "listen-metrics-urls, http://:2381, expected IP in URL for binding",
    "listen-metrics-urls, unix:socket, URL has no socket path",
    "listen-client-http-urls, https://localhost:2379, cannot bind both",
  })
  void isRejectedByName(String flag, String value, String reason) {
    String expected = "invalid value \"" + value + "\" for flag -" + flag + ": " + reason;
    List<String> errors = ConfigTestUtils.errors("--" + flag + "=" + value);
    assertTrue(errors.stream().anyMatch(text -> text.startsWith(expected)), errors::toString);
  }

  @Test
  void aTokenIsRejectedByNameWithoutItsValue() {
    assertEquals(
        List.of(
            "invalid value for flag -initial-cluster-token: not valid UTF-8, or the JVM's locale is not UTF-8 (set LC_ALL=C.UTF-8)"),
        ConfigTestUtils.errors("--initial-cluster-token=\uFFFD"));
  }

  @Test
  void snapshotCountZeroIsTheDefault() {
    assertEquals(10_000, ConfigTestUtils.config("--snapshot-count=0").raft().snapshotCount());
  }

  @Test
  void retentionInRevisionsIsDecimal() {
    MemberConfig config =
        ConfigTestUtils.config(
            "--auto-compaction-mode=revision", "--auto-compaction-retention=0100");
    assertEquals(100, config.compaction().retentionRevisions());
  }

  @Test
  void journalAndFileUrlsAreNotRelativePaths() {
    ConfigResult.Valid read =
        ConfigTestUtils.valid(
            Map.of(), "--log-outputs=systemd/journal,stderr,file:///var/log/a.log");
    assertEquals(List.of("stderr", "/var/log/a.log"), read.config().logging().outputs());
    assertEquals(
        List.of(
            "--log-outputs=systemd/journal writes to stderr, which systemd sends to the journal"),
        read.warnings());
  }

  @Test
  void aDateInTheFileStaysAsWritten() throws IOException {
    MemberConfig config =
        ConfigTestUtils.config("--config-file", file("initial-cluster-token: 2024-01-31"));
    assertEquals("2024-01-31", config.bootstrap().token());
  }

  @Test
  void aFlagNameInTheDiscoveryBlockIsNotIgnored() throws IOException {
    String file = file("discovery-config:\n  discovery-token: t\n");
    assertEquals(
        List.of("both --discovery-token and --discovery-endpoints must be set"),
        ConfigTestUtils.errors("--config-file", file));
  }

  private String file(String text) throws IOException {
    return Files.writeString(directory.resolve("config.yaml"), text).toString();
  }

  @Test
  void advertisedUrlsAreSortedAsText() {
    MemberConfig config =
        ConfigTestUtils.config(
            "--advertise-client-urls=https://a:1,http://b:9,http://b:10",
            "--initial-advertise-peer-urls=http://10.0.0.9:1,http://10.0.0.10:1",
            "--initial-cluster=z=http://z:2,default=http://10.0.0.9:1,default=http://10.0.0.10:1,z=http://z:1");
    assertEquals(
        "[http://b:10, http://b:9, https://a:1]", config.urls().advertiseClient().toString());
    assertEquals(
        "[http://10.0.0.10:1, http://10.0.0.9:1]", config.urls().advertisePeer().toString());
    assertEquals(
        "z=http://z:1,z=http://z:2,default=http://10.0.0.10:1,default=http://10.0.0.9:1",
        config.bootstrap().initialClusterFlag());
  }
}
