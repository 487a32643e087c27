package io.tidemark.clusterconfig;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.tidemark.clusterconfig.types.Redaction;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that no error or warning repeats a secret, whatever mistake surrounds it. */
final class ConfigSecrecyTest {
  private static final String SECRET = "hunter2";

  @TempDir Path directory;

  static List<String> secretFlags() {
    return List.of(
        "root-password",
        "root-password-file",
        "discovery-password",
        "standby-password",
        "standby-password-file",
        "discovery-token",
        "initial-cluster-token",
        "auth-token",
        "backup-url",
        "backup-key-file",
        "restore-url",
        "restore-key-file");
  }

  static Stream<String> allFlags() {
    return FlagRegistry.INSTANCE.all().stream()
        .map(Flag::name)
        .filter(name -> !name.equals("config-file"));
  }

  @ParameterizedTest
  @MethodSource("secretFlags")
  void aMistypedCommandLine(String flag) {
    for (String line :
        List.of(
            "--FLAGx=SECRET",
            "--xFLAG|SECRET",
            "--xFLAG|-SECRET",
            "---FLAG=SECRET",
            "FLAG=SECRET",
            "--FLAG SECRET",
            "--FLAG:SECRET",
            "--FLAG=|SECRET",
            "--FLAG|=|SECRET",
            "--FLAG|a|SECRET",
            "--FLAG=a|-SECRET",
            "--FLAG=a|--SECRET",
            "--FLAG=a|b|-SECRET",
            "--|--FLAG=SECRET",
            "--=SECRET",
            "\u2013FLAG=SECRET",
            "--name|--FLAG=SECRET",
            "--log-level|--FLAG|SECRET",
            "--root-passwordSECRET")) {
      List<String> errors = ConfigTestUtils.errors(fill(line, flag).split("\\|", -1));
      assertNoSecret(errors);
    }
  }

  @ParameterizedTest
  @MethodSource("secretFlags")
  void aMistypedVariable(String flag) {
    assertEquals(
        List.of("unrecognized environment variable: " + variable("x" + flag)),
        ConfigTestUtils.warnings(Map.of(variable("x" + flag), SECRET)));
    assertNoSecret(ConfigTestUtils.warnings(Map.of(variable(flag) + ": " + SECRET, "=")));
  }

  @ParameterizedTest
  @MethodSource("secretFlags")
  void aMistypedFile(String flag) throws IOException {
    for (String text :
        List.of(
            "xFLAG: SECRET",
            "FLAG=SECRET",
            "FLAG:SECRET\nname: a",
            "name: a\nFLAG SECRET",
            "FLAG: 'SECRET",
            "FLAG: \"SECRET\\q\"",
            "FLAG: \"\\xSECRET\"",
            "FLAG: \"\\UFFFFFFFFSECRET\"",
            "FLAG: *SECRET",
            "FLAG: &SECRET",
            "FLAG: &SECRET.",
            "FLAG: !SECRET",
            "FLAG: !SECRET!a b",
            "FLAG: @SECRET",
            "FLAG: %SECRET",
            "FLAG: |SECRET",
            "FLAG: [SECRET",
            "FLAG: {SECRET}",
            "FLAG: SECRET: a",
            "FLAG: SECRET\n\tname: a",
            "FLAG: SECRET\n name: a",
            "FLAG: SECRET\u0001",
            "{FLAG:SECRET}",
            "{FLAG: a,SECRET}",
            "FLAG=SECRET: a",
            "FLAG SECRET:",
            "[FLAG, SECRET]: a",
            "discovery-config: {client: {auth: {token: SECRET}}}")) {
      assertNoSecret(messages(Map.of(), configFile(fill(text, flag))));
    }
  }

  @ParameterizedTest
  @MethodSource("secretFlags")
  void anInvalidSecret(String flag) throws IOException {
    for (String value :
        List.of("SECRET", "SECRET\uFFFD", "SECRET".repeat(20), "s3://SECRET b", "jwt,SECRET")) {
      assertNoSecretFromAnySource(flag, fill(value, flag));
    }
  }

  @ParameterizedTest
  @MethodSource("allFlags")
  void aSecretInsideAnotherValue(String flag) throws IOException {
    for (String value :
        List.of(
            "http://u:SECRET@127.0.0.1:1",
            "https://u:a@SECRET@127.0.0.1:1",
            "http://u:SECRET@127.0.0.1",
            "ftp://u:SECRET@127.0.0.1:1",
            "http://u:SECRET,a/ b@127.0.0.1:1",
            "u:SECRET@a",
            "http://127.0.0.1:1?key=SECRET",
            "http://127.0.0.1:1/b?key=SECRET",
            "default=https://u:SECRET@127.0.0.1:1",
            "a=http://u:SECRET@127.0.0.1:1,b=http://u:SECRET@127.0.0.1:1",
            "1 --root-password=SECRET",
            "1 ETCD_ROOT_PASSWORD=SECRET",
            "1 root-password:SECRET",
            "-----BEGIN PRIVATE KEY----- SECRET")) {
      assertNoSecretFromAnySource(flag, fill(value, flag));
    }
  }

  @ParameterizedTest
  @CsvSource({"backup", "restore"})
  void aKeyInPlaceOfItsFile(String kind) {
    assertEquals(
        List.of(
            "invalid value for flag -"
                + kind
                + "-key-file: this is a key; save it in a file, and give the file's path"),
        ConfigTestUtils.errors(
            "--" + kind + "-url=/archive", "--" + kind + "-key-file=" + "a".repeat(43) + "="));
  }

  @Test
  void unpublishedUrlsLoseTheirCredentials() {
    MemberConfig config =
        ConfigTestUtils.config(
            "--listen-peer-urls=http://u:p@127.0.0.1:1?a=b",
            "--discovery-token=t",
            "--discovery-endpoints=u:p@a:2");
    assertEquals("[http://127.0.0.1:1]", config.urls().listenPeer().toString());
    assertEquals("[http://a:2]", Objects.requireNonNull(config.discovery()).endpoints().toString());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a=http://a:1,b=http://u:p@q@b:1,c=http://c:1 | a=http://a:1,b=http://[redacted]@b:1,c=http://c:1
          url http://a:1?k=v is HTTP; did you mean it? | url http://a:1?[redacted] is HTTP; did you mean it?
          """)
  void redactionKeepsTheHosts(String text, String redacted) {
    assertEquals(redacted, Redaction.urls(text));
  }

  private void assertNoSecretFromAnySource(String flag, String value) throws IOException {
    // A member that joins does not wait for the host names in --initial-cluster to resolve.
    String joins = "--initial-cluster-state=existing";
    assertNoSecret(messages(Map.of(), joins, "--" + flag + "=" + value));
    assertNoSecret(messages(Map.of(variable(flag), value), joins));
    assertNoSecret(
        messages(
            Map.of(),
            configFile("initial-cluster-state: existing\n" + flag + ": '" + value + "'")));
  }

  private static List<String> messages(Map<String, String> env, String... args) {
    ConfigResult result = MemberConfigReader.read(args, env);
    return result instanceof ConfigResult.Invalid invalid
        ? Stream.concat(invalid.errors().stream(), invalid.warnings().stream()).toList()
        : ((ConfigResult.Valid) result).warnings();
  }

  private static void assertNoSecret(List<String> messages) {
    assertFalse(messages.toString().toLowerCase(Locale.ROOT).contains(SECRET), messages::toString);
  }

  private String configFile(String text) throws IOException {
    return "--config-file=" + Files.writeString(directory.resolve("member.yml"), text);
  }

  private static String fill(String template, String flag) {
    return template.replace("FLAG", flag).replace("SECRET", SECRET);
  }

  private static String variable(String flag) {
    return "ETCD_" + flag.toUpperCase(Locale.ROOT).replace('-', '_');
  }

  @ParameterizedTest
  @CsvSource({
    "q83vEjRWeJCrze8SNFZ4kKvN7xI0Vni/q83vEjRWeJA=, true",
    "0123456789abcdef0123456789abcdef, true",
    "/etc/tidemark/pki/backup.key, false",
    "/var/run/secrets/tidemark/backup/key, false"
  })
  void anUnreadableFileIsNotNamedIfItsNameLooksLikeAKey(String path, boolean masked) {
    assertEquals(masked ? Redaction.MASK : path, Redaction.path(Path.of(path)));
  }
}
