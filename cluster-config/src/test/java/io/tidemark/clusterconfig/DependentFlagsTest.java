package io.tidemark.clusterconfig;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.tidemark.clusterconfig.model.Password;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that a variable which etcd lacks stops a member only if it would have an effect. */
final class DependentFlagsTest {
  @TempDir Path directory;

  static Stream<String> dependentVariables() {
    return FlagRegistry.INSTANCE.all().stream()
        .map(Flag::envVarName)
        .filter(
            name -> name.matches("ETCD_(BACKUP_.*|RESTORE_.*|AUDIT_.*|INSTANCE_ID|READ_REPLICA)"))
        .filter(name -> !name.matches(".*_(URL|PATH)"));
  }

  @ParameterizedTest
  @MethodSource("dependentVariables")
  void aVariableWithoutEffectIsIgnored(String variable) {
    for (String value : List.of("daily", "7", "true", "-1", "7d", "/a b", "\uFFFD")) {
      ConfigResult.Valid read = ConfigTestUtils.valid(Map.of(variable, value));
      assertEquals(ConfigTestUtils.config(), read.config());
      assertEquals(
          List.of(variable + " is ignored"),
          read.warnings().stream().map(text -> text.replaceFirst(" without .*", "")).toList());
    }
  }

  @Test
  void aVariableWithAnEffectIsChecked() {
    assertEquals(
        List.of("invalid value \"daily\" for ETCD_BACKUP_INTERVAL: parse error"),
        ConfigTestUtils.errors(Map.of("ETCD_BACKUP_INTERVAL", "daily"), "--backup-url=/archive"));
  }

  @Test
  void aFlagWithoutEffectIsRejected() {
    assertEquals(
        List.of("--backup-interval requires --backup-url"),
        ConfigTestUtils.errors(Map.of("ETCD_BACKUP_INTERVAL", "daily"), "--backup-interval=1s"));
  }

  @Test
  void anInvalidRestoreStopsOnlyAMemberThatWouldRunIt() throws IOException {
    Map<String, String> env =
        Map.of("ETCD_RESTORE_URL", "/archive", "ETCD_RESTORE_TO_REVISION", "latest");
    String error =
        "invalid value \"latest\" for ETCD_RESTORE_TO_REVISION: parse error; give a whole number without a unit";
    String dataDir = "--data-dir=" + directory;
    assertEquals(List.of(error), ConfigTestUtils.errors(env, dataDir));
    assertNull(ConfigTestUtils.config(env, dataDir, "--initial-cluster-state=existing").restore());
    Files.createFile(Files.createDirectory(directory.resolve("member")).resolve("metadata"));
    assertEquals(
        List.of("ignored, as the member has data or joins a cluster: " + error),
        ConfigTestUtils.warnings(env, dataDir));
  }

  @Test
  void theRootPasswordInTheFileReplacesTheVariable() throws IOException {
    Path file = Files.writeString(directory.resolve("etcd.yaml"), "root-password: a\n");
    MemberConfig config =
        ConfigTestUtils.config(Map.of("ETCD_ROOT_PASSWORD", "b"), "--config-file=" + file);
    assertEquals(new Password("a"), config.security().rootPassword());
  }
}
