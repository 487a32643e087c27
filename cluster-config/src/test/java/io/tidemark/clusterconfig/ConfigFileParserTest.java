package io.tidemark.clusterconfig;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.clusterconfig.model.Password;
import io.tidemark.clusterconfig.model.TlsInfo;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigFileParserTest {
  @TempDir Path directory;

  private String writeConfigFile(String text) throws IOException {
    return Files.writeString(directory.resolve("member.yml"), text).toString();
  }

  @Test
  void configFileOverridesFlagsAndEnvironment() throws IOException {
    String file =
        writeConfigFile(
            """
            name: n1
            data-dir: /var/lib/n1
            listen-client-urls: http://127.0.0.1:1,http://127.0.0.1:2
            advertise-client-urls: http://127.0.0.1:1
            heartbeat-interval: 200
            election-timeout: 2000
            watch-progress-notify-interval: 5000000000
            grpc-keepalive-min-time: 1s
            auto-compaction-retention: "3"
            downgrade-check-time: 3600000000000
            pre-vote: false
            quota-backend-bytes: 8589934592
            log-outputs: [stderr, a.log]
            cors:
            """);
    Map<String, String> env = Map.of("ETCD_NAME", "other", "ETCD_FOO", "ignored");
    ConfigResult.Valid read =
        ConfigTestUtils.valid(env, "--config-file", file, "--heartbeat-interval=nonsense");
    MemberConfig config = read.config();
    assertEquals("n1", config.name());
    assertEquals(Path.of("/var/lib/n1"), config.dataDir());
    assertEquals(
        List.of(URI.create("http://127.0.0.1:1"), URI.create("http://127.0.0.1:2")),
        config.urls().listenClient());
    assertEquals(List.of("n1"), List.copyOf(config.bootstrap().initialCluster().keySet()));
    assertEquals(200, config.raft().heartbeatIntervalMillis());
    assertEquals(Duration.ofSeconds(5), config.limits().watchProgressNotifyInterval());
    assertEquals(Duration.ofSeconds(1), config.keepalive().minTime());
    assertEquals(Duration.ofHours(3), config.compaction().retentionPeriod());
    assertEquals(8_589_934_592L, config.limits().quotaBackendBytes());
    assertEquals(List.of("stderr", "a.log"), config.logging().outputs());
    assertEquals(List.of("*"), config.http().cors());
    assertEquals(
        List.of(
            "loaded server configuration from "
                + file
                + ", other command line flags and environment variables are ignored",
            "--pre-vote is accepted but has no effect",
            "--downgrade-check-time is accepted but has no effect"),
        read.warnings());
  }

  @Test
  void readsConfigFileFromEnvironmentVariable() throws IOException {
    String file = writeConfigFile("name: from-file");
    assertEquals(
        "from-file",
        ConfigTestUtils.config(Map.of("ETCD_CONFIG_FILE", file, "ETCD_NAME", "x")).name());
  }

  @Test
  void securityBlocks() throws IOException {
    MemberConfig config =
        ConfigTestUtils.config(
            "--config-file="
                + writeConfigFile(
                    """
                    client-transport-security:
                      cert-file: c.pem
                      key-file: k.pem
                      client-cert-auth: true
                      trusted-ca-file: ca.pem
                    peer-transport-security:
                      cert-file: pc.pem
                      key-file: pk.pem
                      client-cert-auth: true
                      trusted-ca-file: pca.pem
                      allowed-cn: node
                    cipher-suites: [TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256]
                    """));
    assertEquals(
        new TlsInfo(
            Path.of("c.pem"),
            Path.of("k.pem"),
            null,
            null,
            Path.of("ca.pem"),
            true,
            false,
            null,
            List.of(),
            List.of(),
            false,
            null),
        config.security().client());
    assertEquals(
        new TlsInfo(
            Path.of("pc.pem"),
            Path.of("pk.pem"),
            null,
            null,
            Path.of("pca.pem"),
            true,
            false,
            null,
            List.of("node"),
            List.of(),
            false,
            null),
        config.security().peer());
    assertEquals(
        List.of("TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"), config.security().cipherSuites());
  }

  @Test
  void errorsNameKeyAndFile() throws IOException {
    String file = writeConfigFile("heartbeat-interval: soon\nname: {a: b}\n");
    assertEquals(
        List.of(
            "invalid value for name in " + file + ": unexpected mapping",
            "invalid value \"soon\" for heartbeat-interval in "
                + file
                + ": parse error; give a whole number without a unit"),
        ConfigTestUtils.errors("--config-file=" + file));
    assertEquals(
        List.of("error parsing configuration file " + writeConfigFile("- a") + ": not a mapping"),
        ConfigTestUtils.errors("--config-file=" + file));
  }

  @Test
  void unknownKeysOnlyWarn() throws IOException {
    String file = writeConfigFile("nmae: x");
    assertEquals(
        List.of("unrecognized key in " + file + ": nmae"),
        ConfigTestUtils.warnings(Map.of(), "--config-file=" + file));
  }

  /** A misspelled key is as likely to be the root cause as the rejected value. */
  @Test
  void unknownKeysAreListedWithTheErrors() throws IOException {
    String file =
        writeConfigFile(
            """
            nmae: x
            heartbeat-interval: soon
            client-transport-security: {cert-fil: c.pem, crl-file: r.pem}
            """);
    assertEquals(
        List.of(
            "invalid value \"soon\" for heartbeat-interval in "
                + file
                + ": parse error; give a whole number without a unit",
            "unrecognized key in " + file + ": nmae",
            "unrecognized key in " + file + ": client-transport-security.cert-fil"),
        ConfigTestUtils.errors("--config-file=" + file));
  }

  @Test
  void rejectsMissingFile() {
    String file = directory.resolve("none.yml").toString();
    assertEquals(
        List.of(
            "cannot read configuration file "
                + file
                + ": java.nio.file.NoSuchFileException: "
                + file),
        ConfigTestUtils.errors("--config-file=" + file));
  }

  private MemberConfig read(String text) throws IOException {
    return ConfigTestUtils.config("--config-file=" + writeConfigFile(text));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "012345",
        "1.10",
        "0x1F",
        "0o17",
        "0b11",
        "1e3",
        "+1",
        "-0",
        "1_000",
        "1:30",
        ".5",
        ".inf",
        ".NaN",
        "yes",
        "No",
        "on",
        "OFF",
        "y",
        "True",
        "2024-01-31",
        "2024-01-31T01:02:03Z",
        "123456789012345678901234567890.0",
        "=",
        "<<"
      })
  void textStaysAsTyped(String text) throws IOException {
    MemberConfig config =
        read(
            """
            name: TEXT
            data-dir: TEXT
            root-password: TEXT
            log-outputs: [stderr, TEXT]
            peer-transport-security:
              allowed-cn:
              - TEXT
            discovery-config:
              token: TEXT
              client: {endpoints: ["a:1"], auth: {username: TEXT, password: TEXT}}
            """
                .replace("TEXT", text));
    assertEquals(text, config.name());
    assertEquals(Path.of(text), config.dataDir());
    assertEquals(new Password(text), config.security().rootPassword());
    assertEquals(List.of("stderr", text), config.logging().outputs());
    assertEquals(List.of(text), config.security().peer().allowedCommonNames());
    assertEquals(text, config.bootstrap().token());
    assertEquals(text, Objects.requireNonNull(config.discovery()).user());
    assertEquals(text, Objects.requireNonNull(config.discovery()).password());
  }

  @Test
  void aListItemKeepsItsCommas() throws IOException {
    assertEquals(
        List.of("Acme, Inc.", "b"),
        read("peer-transport-security: {allowed-cn: ['Acme, Inc.', b]}")
            .security()
            .peer()
            .allowedCommonNames());
  }

  @ParameterizedTest
  @ValueSource(strings = {"#abc", "", "&abc def"})
  void rejectsARootPasswordThatYamlWouldDropOrShorten(String text) throws IOException {
    String file = writeConfigFile("root-password: " + text + "\n");
    String error = ConfigTestUtils.errors("--config-file=" + file).get(0);
    assertTrue(error.contains("YAML reads # as a comment"), error);
  }

  @ParameterizedTest
  @ValueSource(strings = {"!abc", "!abc def", "&abc", "!!binary YQ=="})
  void rejectsTextThatYamlReadsAsSyntax(String text) throws IOException {
    String file = writeConfigFile("root-password: " + text + "\n");
    assertEquals(
        List.of(
            "invalid value for root-password in "
                + file
                + ": YAML reads ! as a tag and & as an anchor; put the value in single quotes"),
        ConfigTestUtils.errors("--config-file=" + file));
  }

  @ParameterizedTest
  @CsvSource({"null, default", "~, default", "NULL, default", "\"null\", null", "!!str ~, ~"})
  void onlyAPlainNullIsUnset(String text, String name) throws IOException {
    assertEquals(name, read("name: " + text).name());
  }

  @ParameterizedTest
  @CsvSource({
    "010, 8",
    "08, 8",
    "0x1F, 31",
    "0o17, 15",
    "0b11, 3",
    "1e3, 1000",
    "1__0_, 10",
    "2.0, 2"
  })
  void numbersAreReadAsInEtcd(String text, int number) throws IOException {
    MemberConfig config = read("max-txn-ops: %1$s\ngrpc-keepalive-timeout: %1$s".formatted(text));
    assertEquals(number, config.limits().maxTxnOps());
    assertEquals(Duration.ofNanos(number), config.keepalive().timeout());
  }

  @ParameterizedTest
  @CsvSource({"010, 10", "1.0, 1", "1e2, 100"})
  void theRetentionIsDecimal(String text, int hours) throws IOException {
    assertEquals(
        Duration.ofHours(hours),
        read("auto-compaction-retention: " + text).compaction().retentionPeriod());
  }

  @ParameterizedTest
  @CsvSource({
    "yes, true",
    "On, true",
    "Y, true",
    "TRUE, true",
    "NO, false",
    "off, false",
    "n, false"
  })
  void booleansAreReadAsInEtcd(String text, boolean value) throws IOException {
    MemberConfig config = read("pre-vote: %1$s\nstrict-reconfig-check: %1$s".formatted(text));
    assertEquals(value, config.bootstrap().strictReconfigCheck());
  }

  @Test
  void mergesBlocks() throws IOException {
    MemberConfig config =
        read(
            """
            client-transport-security: &tls {cert-file: 1.10, key-file: k}
            peer-transport-security: {key-file: pk, <<: *tls}
            """);
    assertEquals(Path.of("1.10"), config.security().peer().certFile());
    assertEquals(Path.of("pk"), config.security().peer().keyFile());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "name: m0\t\t# comment\nlog-level: info\t\n",
        "name: \"m0\"\t# comment\n",
        "name: 'm0' \t \t\n",
        "name:\tm0\n",
        "name\t: \t m0\n",
        "log-outputs: [\tstderr,\tstdout\t]\t# comment\nname: m0\n",
        "log-outputs:\t# comment\n  - 'stderr'\t\nname: m0\n",
        "client-transport-security:\t\n  auto-tls:\tfalse\nname: m0\n",
        "---\t\ninitial-cluster-token: &n\tm0\nname: *n\t\n",
        "name: >-\t\n  m0\n",
        "{\n\t\"name\":\t\"m0\"\n}\n"
      })
  void tabsSeparateAsSpacesDo(String text) throws IOException {
    assertEquals("m0", read(text).name());
    assertEquals("m0", read(text.replace("\n", "\r\n")).name());
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void theByteOrderMarkSelectsTheEncoding(String encoding) throws IOException {
    Path file = directory.resolve("member.yml");
    // One of the surrogate pairs straddles the end of the library's buffer.
    String comment = "# " + "\uD83D\uDE00a".repeat(2000);
    Files.writeString(
        file,
        "\uFEFFroot-password: n\u00f6de\r\n" + comment + "\r\nname: m0\r\n",
        Charset.forName(encoding));
    MemberConfig config = ConfigTestUtils.config("--config-file=" + file);
    assertEquals(new Password("n\u00f6de"), config.security().rootPassword());
    assertEquals("m0", config.name());
  }

  @ParameterizedTest
  @ValueSource(strings = {"ISO-8859-1", "UTF-16LE"})
  void rejectsOtherEncodings(String encoding) throws IOException {
    Path file = directory.resolve("member.yml");
    Files.writeString(file, "name: n\u00f6de\n", Charset.forName(encoding));
    assertEquals(
        List.of(
            "error parsing configuration file "
                + file
                + ": invalid or control characters; save it as UTF-8, or as UTF-16 with a byte order mark"),
        ConfigTestUtils.errors("--config-file=" + file));
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "\uFEFF", "# comment", "---\n", "--- # comment\n...\n"})
  void anEmptyFileGivesTheDefaults(String text) throws IOException {
    assertEquals("default", read(text).name());
  }

  @Test
  void aSyntaxErrorNamesItsPosition() throws IOException {
    String file = writeConfigFile("name: a\nroot-password: 'b\nlog-level: info");
    assertEquals(
        List.of(
            "error parsing configuration file "
                + file
                + ": invalid YAML at line 3, column 16, in the text that starts in line 2; indent with"
                + " spaces, write `key: value`, and put a value with special characters in single quotes"),
        ConfigTestUtils.errors("--config-file=" + file));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "cert-file",
        "key-file",
        "client-cert-file",
        "client-key-file",
        "client-cert-auth",
        "trusted-ca-file",
        "auto-tls",
        "client-crl-file",
        "client-cert-allowed-cn",
        "client-cert-allowed-hostname",
        "peer-cert-file",
        "peer-key-file",
        "peer-client-cert-file",
        "peer-client-key-file",
        "peer-client-cert-auth",
        "peer-trusted-ca-file",
        "peer-auto-tls",
        "peer-crl-file",
        "peer-cert-allowed-cn",
        "peer-cert-allowed-hostname",
        "peer-skip-client-san-verification"
      })
  void ignoresATopLevelTlsKeyWhereEtcdStarts(String key) throws IOException {
    String https =
        """
        listen-client-urls: https://127.0.0.1:1
        listen-peer-urls: https://127.0.0.1:2
        client-transport-security: BLOCK
        peer-transport-security: BLOCK
        """;
    for (String rest :
        List.of(
            "",
            https.replace("BLOCK", "{cert-file: c, key-file: k}"),
            https.replace("BLOCK", "{auto-tls: true}"))) {
      MemberConfig without = read(rest);
      assertEquals(without, read(key + ": true\n" + rest));
      String file = writeConfigFile(rest + key + ": true\n");
      ConfigResult.Valid with = ConfigTestUtils.valid(Map.of(), "--config-file=" + file);
      assertEquals(without, with.config());
      assertEquals(
          List.of(
              "%s in %s is ignored, as in etcd; TLS settings belong in the block %s-transport-security"
                  .formatted(key, file, key.startsWith("peer-") ? "peer" : "client")),
          with.warnings());
    }
  }

  @Test
  void topLevelTlsKeysServeAPortThatHasNoOtherCertificate() throws IOException {
    MemberConfig config =
        read(
            """
            cert-file: c
            key-file: k
            trusted-ca-file: ca
            peer-cert-file: pc
            listen-client-urls: https://127.0.0.1:1
            """);
    assertEquals(Path.of("c"), config.security().client().certFile());
    assertEquals(Path.of("ca"), config.security().client().trustedCaFile());
    assertEquals(null, config.security().peer().certFile());
  }
}
