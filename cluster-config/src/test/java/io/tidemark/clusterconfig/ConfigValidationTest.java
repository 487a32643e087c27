package io.tidemark.clusterconfig;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.clusterconfig.model.Password;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConfigValidationTest {
  @Test
  void readReplicaNeedsAutopilot() {
    assertEquals(
        List.of(
            "--read-replica needs --autopilot; otherwise omit it, and add the member with"
                + " `tidemarkctl member add --read-replica`"),
        ConfigTestUtils.errors(Map.of(), "--read-replica"));
  }

  @ParameterizedTest
  @CsvSource({
    "datadir, data-dir",
    "data_dir, data-dir",
    "Name, name",
    "listen-client-url, listen-client-urls",
    "inital-clsuter, initial-cluster",
    "quota-backend-size, quota-backend-bytes",
    "peer-certfile, peer-cert-file"
  })
  void suggestsTheClosestFlag(String typed, String meant) {
    assertEquals(
        List.of("flag provided but not defined: -" + typed + "; did you mean --" + meant + "?"),
        ConfigTestUtils.errors("--" + typed, "value"));
  }

  @ParameterizedTest
  @CsvSource({"gateway, start", "grpc-proxy, start", "grpc-proxy, --help"})
  void proxySubcommandsNameTheAlternatives(String command, String argument) {
    assertEquals(
        List.of(
            "`etcd "
                + command
                + "` is not included; run it with etcd's own binary, which works in"
                + " front of Tidemark. To scale reads and watches, add read replicas (--read-replica)"),
        ConfigTestUtils.errors(command, argument, "--endpoints", "127.0.0.1:2379"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          without a unit | --heartbeat-interval=50ms | --heartbeat-interval=50
          remove the flag | --name=a --v2-deprecation=not-yet | --name=a
          its own file | --audit-log-path=a --log-outputs=a | --audit-log-path=a --log-outputs=b
          Choose one | --discovery-srv=a.test --initial-cluster=default=http://localhost:2380 | --discovery-srv=a.test
          replace the --discovery-* | DISCOVERY --initial-cluster-state=existing | --initial-cluster=default=http://localhost:2380,b=http://b:1 --initial-cluster-state=existing
          needs --autopilot | --read-replica | --read-replica --autopilot
          needs --autopilot | --instance-id=a | --instance-id=a --autopilot
          omit it | --autopilot --wal-dir=w --instance-id=a | --autopilot --wal-dir=w
          or --discovery-srv | --autopilot DISCOVERY | --autopilot --discovery-srv=a.test
          with http or https | --autopilot --listen-peer-urls=unix://localhost:1 | --autopilot --listen-peer-urls=http://localhost:1
          not verified | --peer-auto-tls --peer-client-cert-auth | --peer-client-cert-auth --peer-cert-file=c --peer-key-file=k --peer-trusted-ca-file=ca
          """)
  void theRemedyGivesAValidConfiguration(String remedy, String before, String after) {
    String discovery = "--discovery-endpoints=127.0.0.1:1 --discovery-token=t";
    ConfigResult result =
        MemberConfigReader.read(before.replace("DISCOVERY", discovery).split(" ", -1), Map.of());
    List<String> messages =
        result instanceof ConfigResult.Invalid invalid
            ? invalid.errors()
            : ((ConfigResult.Valid) result).warnings();
    assertTrue(messages.toString().contains(remedy), messages::toString);
    String warnings = ConfigTestUtils.warnings(Map.of(), after.split(" ", -1)).toString();
    assertFalse(warnings.contains(remedy), warnings);
  }

  @Test
  void reportsAllErrorsTogether() {
    assertEquals(
        List.of(
            "flag provided but not defined: -nonsense",
            "argument 2 is not a valid flag; write --flag=value, and quote a value that has spaces",
            "flag needs an argument: -name",
            "invalid value \"soon\" for flag -heartbeat-interval: parse error; give a whole number without a unit",
            "invalid value \"-1\" for ETCD_MAX_TXN_OPS: value out of range [0, 2147483647]"),
        ConfigTestUtils.errors(
            Map.of("ETCD_MAX_TXN_OPS", "-1"),
            "--nonsense=1",
            "stray",
            "--heartbeat-interval=soon",
            "--name"));
  }

  @Test
  void rejectsInvalidValues() {
    assertEquals(
        List.of("invalid value \"maybe\" for flag -strict-reconfig-check: parse error"),
        ConfigTestUtils.errors("--strict-reconfig-check=maybe"));
    assertEquals(
        List.of("invalid value \"5\" for flag -grpc-keepalive-min-time: parse error"),
        ConfigTestUtils.errors("--grpc-keepalive-min-time=5"));
    assertEquals(
        List.of(
            "invalid value \"old\" for flag -initial-cluster-state: must be one of new, existing"),
        ConfigTestUtils.errors("--initial-cluster-state=old"));
    assertEquals(
        List.of(
            "invalid value \"4294967296\" for flag -max-concurrent-streams:"
                + " value out of range [0, 4294967295]"),
        ConfigTestUtils.errors("--max-concurrent-streams=4294967296"));
    assertEquals(
        List.of(
            "invalid value \"0\" for flag -max-request-bytes:"
                + " value out of range [1, 16777216]"),
        ConfigTestUtils.errors("--max-request-bytes=0"));
    ConfigResult.Valid capped = ConfigTestUtils.valid(Map.of(), "--max-request-bytes=16777217");
    assertEquals(16 << 20, capped.config().limits().maxRequestBytes());
    assertEquals(List.of("--max-request-bytes is too large, 16777216 is used"), capped.warnings());
    assertEquals(
        List.of("invalid value \"X\" for flag -feature-gates: missing bool value for X"),
        ConfigTestUtils.errors("--feature-gates=X"));
    assertEquals(
        List.of("invalid value \"X=true\" for flag -feature-gates: unrecognized feature gate: X"),
        ConfigTestUtils.errors("--feature-gates=X=true"));
  }

  @Test
  void rejectsInvalidRaftTimeouts() {
    assertEquals(
        List.of(
            "--election-timeout[400ms] should be at least as 5 times as"
                + " --heartbeat-interval[100ms]"),
        ConfigTestUtils.errors("--election-timeout=400"));
    assertEquals(
        List.of("--election-timeout[50001ms] is too long, and should be set less than 50000ms"),
        ConfigTestUtils.errors("--election-timeout=50001"));
    assertEquals(
        List.of("--heartbeat-interval must be >0 (set to 0ms)"),
        ConfigTestUtils.errors("--heartbeat-interval=0"));
    assertEquals(List.of(), ConfigTestUtils.warnings(Map.of(), "--election-timeout=50000"));
  }

  @Test
  void rejectsInvalidUrls() {
    assertEquals(
        List.of(
            "invalid value \"ftp://localhost:1\" for flag -listen-peer-urls:"
                + " URL scheme must be http, https, unix, or unixs: ftp://localhost:1"),
        ConfigTestUtils.errors("--listen-peer-urls=ftp://localhost:1"));
    assertEquals(
        List.of(
            "invalid value \"http://localhost\" for flag -listen-peer-urls:"
                + " URL address does not have the form \"host:port\": http://localhost"),
        ConfigTestUtils.errors("--listen-peer-urls=http://localhost"));
    assertEquals(
        List.of(
            "invalid value \"http://localhost:1/x\" for flag -listen-peer-urls:"
                + " URL must not contain a path: http://localhost:1/x"),
        ConfigTestUtils.errors("--listen-peer-urls=http://localhost:1/x"));
    assertEquals(
        List.of(
            "invalid value \"http://example.com:1\" for flag -listen-peer-urls:"
                + " expected IP in URL for binding (http://example.com:1)"),
        ConfigTestUtils.errors("--listen-peer-urls=http://example.com:1"));
    assertEquals(
        List.of(
            "invalid value \"http://:1\" for flag -advertise-client-urls:"
                + " unexpected empty host (http://:1)"),
        ConfigTestUtils.errors("--advertise-client-urls=http://:1"));
  }

  @Test
  void listenClientUrlsRequireAdvertiseClientUrls() {
    String error =
        "--advertise-client-urls is required when --listen-client-urls is set explicitly";
    assertEquals(List.of(error), ConfigTestUtils.errors("--listen-client-urls=http://127.0.0.1:1"));
    assertEquals(
        List.of(error),
        ConfigTestUtils.errors(Map.of("ETCD_LISTEN_CLIENT_URLS", "http://127.0.0.1:1")));
  }

  @Test
  void theInitialClusterMustAgreeWithThisMember() {
    assertEquals(
        List.of("couldn't find local name \"x\" in the initial cluster configuration"),
        ConfigTestUtils.errors("--name=x", "--initial-cluster=y=http://localhost:2380"));
    assertEquals(
        List.of(
            "--initial-cluster has default=http://10.0.0.1:1 but missing from"
                + " --initial-advertise-peer-urls=http://localhost:2380",
            "--initial-advertise-peer-urls has http://localhost:2380 but missing from"
                + " --initial-cluster=default=http://10.0.0.1:1"),
        ConfigTestUtils.errors("--initial-cluster=default=http://10.0.0.1:1"));
    assertEquals(
        List.of(
            "initial cluster default=http://localhost:2380,b=http://localhost:2380"
                + " has duplicate url http://localhost:2380"),
        ConfigTestUtils.errors(
            "--initial-cluster=default=http://localhost:2380,b=http://localhost:2380"));
  }

  @Test
  void rejectsMultipleBootstrapMethods() {
    assertEquals(
        List.of(
            "multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\","
                + " \"discovery-endpoints\" or \"discovery-srv\""),
        ConfigTestUtils.errors(
            "--initial-cluster=default=http://localhost:2380", "--discovery-srv=example.com"));
  }

  @Test
  void readsTheRootPasswordFromAFileAndNeverPrintsIt(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("password"), "s3cret \n");
    MemberConfig config = ConfigTestUtils.config("--root-password-file=" + file);
    assertEquals(new Password("s3cret "), config.security().rootPassword());
    assertFalse(config.toString().contains("s3cret"));
    assertEquals(
        List.of("--root-password and --root-password-file are mutually exclusive"),
        ConfigTestUtils.errors("--root-password-file=" + file, "--root-password=a"));
    Files.writeString(file, "\n");
    assertEquals(
        List.of("the root password in " + file + " must have from 1 to 72 bytes"),
        ConfigTestUtils.errors("--root-password-file=" + file));
    assertEquals(
        List.of("the root password in flag -root-password must have from 1 to 72 bytes"),
        ConfigTestUtils.errors("--root-password=" + "x".repeat(73)));
  }

  /** A member that ignored the variable would serve without authentication. */
  @Test
  void rejectsARootPasswordThatTheConfigurationFileWouldHide(@TempDir Path directory)
      throws IOException {
    Path file = Files.writeString(directory.resolve("etcd.yaml"), "name: a\n");
    ConfigResult result =
        MemberConfigReader.read(
            new String[] {"--config-file=" + file}, Map.of("ETCD_ROOT_PASSWORD", "a"));
    assertEquals(
        List.of(
            "--root-password and ETCD_ROOT_PASSWORD cannot be combined with --config-file; set"
                + " root-password in the file"),
        ((ConfigResult.Invalid) result).errors());
    Files.writeString(file, "root-password: a\n");
    assertEquals(
        new Password("a"),
        ConfigTestUtils.config("--config-file=" + file).security().rootPassword());
  }

  @Test
  void tlsFilesComeInPairs() {
    assertEquals(
        List.of("--cert-file and --key-file must both be present[key: , cert: c.pem]"),
        ConfigTestUtils.errors("--cert-file=c.pem", "--listen-metrics-urls=https://127.0.0.1:1"));
    assertEquals(
        List.of(
            "--peer-client-cert-auth is set without --peer-trusted-ca-file, so every CA of the"
                + " system is trusted"),
        ConfigTestUtils.warnings(Map.of(), "--peer-client-cert-auth"));
    assertEquals(
        "--peer-auto-tls is set, so client certificates are not verified on that port; to verify"
            + " them, use --peer-cert-file, --peer-key-file and --peer-trusted-ca-file instead",
        ConfigTestUtils.warnings(Map.of(), "--peer-auto-tls", "--peer-client-cert-auth").get(0));
    assertEquals(
        List.of(
            "TLS key/cert (--cert-file, --key-file) must be provided for client url"
                + " https://localhost:2379 with HTTPS scheme"),
        ConfigTestUtils.errors(
            "--listen-client-urls=https://localhost:2379",
            "--advertise-client-urls=https://localhost:2379"));
    assertEquals(
        List.of(
            "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url"),
        ConfigTestUtils.errors("--listen-metrics-urls=https://localhost:2381"));
    assertEquals(
        List.of("min version (TLS1.3) is greater than max version (TLS1.2)"),
        ConfigTestUtils.errors("--tls-min-version=TLS1.3", "--tls-max-version=TLS1.2"));
  }

  @Test
  void theV2ApiCannotBeRequested() {
    assertEquals(
        List.of(
            "invalid value \"not-yet\" for flag -v2-deprecation: invalid value \"not-yet\";"
                + " there is no v2 API, remove the flag"),
        ConfigTestUtils.errors("--v2-deprecation=not-yet"));
  }

  @Test
  void rejectsInvalidLogRotation() {
    String single =
        "--log-outputs requires a single file path when --log-rotate-config-json is defined";
    assertEquals(List.of(single), ConfigTestUtils.errors("--enable-log-rotation"));
    assertEquals(
        List.of(single),
        ConfigTestUtils.errors("--enable-log-rotation", "--log-outputs=a.log,b.log"));
    assertEquals("maxage must be a number from 0 to 100000", rotationError("{\"maxage\": \"1\"}"));
    assertEquals("compress must be true or false", rotationError("{\"compress\": 1}"));
    assertEquals("[1] is not an object", rotationError("[1]"));
    assertEquals("{ is not JSON", rotationError("{"));
  }

  private static String rotationError(String json) {
    List<String> errors =
        ConfigTestUtils.errors(
            "--enable-log-rotation", "--log-outputs=a.log", "--log-rotation-config-json=" + json);
    assertEquals(1, errors.size(), errors::toString);
    String text = errors.get(0);
    String kind = "invalid log rotation config: ";
    assertEquals(kind, text.substring(0, kind.length()));
    return text.substring(kind.length());
  }
}
