package io.tidemark.statemachine;

import static io.tidemark.statemachine.testing.TestRequests.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import com.google.protobuf.ByteString;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.tidemarkpb.Policy;
import io.tidemark.common.flow.Priority;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.cluster.PolicyTable;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.feature.FeatureLevel;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the policy commands, and the lookups in the resulting table. */
final class PolicyApplyTest {
  private final StateMachineFixture fixture = new StateMachineFixture();

  @AfterEach
  void close() {
    fixture.close();
  }

  private static Policy.Builder user(String name) {
    return Policy.newBuilder().setUser(name);
  }

  private static Policy.Builder prefix(String prefix) {
    return Policy.newBuilder().setPrefix(bytes(prefix));
  }

  private static Command change(Policy.Builder policy) {
    return new Command.ChangePolicy(policy.build());
  }

  private PolicyTable table() {
    return fixture.stateMachine().policies();
  }

  private Priority priority(String user, String certificate, String key) {
    return table().priority(user, () -> Optional.of(certificate), bytes(key));
  }

  @Test
  void storesReplacesAndDeletesWithoutARevision() {
    Policy.Builder certificate = Policy.newBuilder().setCertificate("a").setPriority("normal");
    fixture.apply(
        change(prefix("a").setPriority("low")),
        change(certificate),
        change(user("b").setPriority("low")),
        change(user("a").setPriority("low")));
    PolicyTable before = table();
    fixture.apply(change(user("a").setPriority("high")), change(user("b")));
    assertEquals(EtcdError.POLICY_NOT_FOUND, fixture.applyExpectingError(change(user("b"))));

    List<Policy> expected =
        List.of(
            user("a").setPriority("high").build(),
            certificate.build(),
            prefix("a").setPriority("low").build());
    assertEquals(expected, table().all());
    assertEquals(4, before.all().size());
    assertEquals(1, fixture.store().revision());
    fixture.reopen();
    assertEquals(expected, table().all());
  }

  @Test
  void hasTheDocumentedFormat() {
    Command command = change(prefix("a").setPriority("low"));
    String message = "1a0161" + "22036c6f77";
    assertEquals("14" + "00000008" + message, hex(command.encode()));
    fixture.apply(command);
    List<String> rows = new ArrayList<>();
    try (ReadView view = fixture.store().view()) {
      view.tableScan(SystemTable.POLICY, (key, row) -> rows.add(hex(key) + " " + hex(row)));
    }
    assertEquals(List.of("0361 " + message), rows);
    assertEquals(9, SystemTable.POLICY.code());
    assertFalse(FeatureLevel.LEVEL_1.allows(command.encode()));
    assertTrue(FeatureLevel.LEVEL_2.allows(command.encode()));
  }

  private static String hex(ByteString bytes) {
    return HexFormat.of().formatHex(bytes.toByteArray());
  }

  @Test
  void subjectsHaveOneTo1024Bytes() {
    fixture.apply(change(user("\u00e9".repeat(512)).setPriority("low")));
    assertEquals(1, table().all().size());
    for (Policy.Builder invalid :
        List.of(Policy.newBuilder(), prefix(""), user("\u00e9".repeat(512) + "e"))) {
      assertEquals(
          "a policy needs a user, certificate or prefix of 1 to 1024 bytes",
          assertThrows(IllegalArgumentException.class, () -> change(invalid)).getMessage());
    }
  }

  @Test
  void priorityComesFromTheUserThenTheCertificateThenTheLongestPrefix() {
    fixture.apply(
        change(user("u").setPriority("high")),
        change(Policy.newBuilder().setCertificate("c").setPriority("normal")),
        change(prefix("/a/").setPriority("low")),
        change(prefix("/a/b/").setPriority("high")));
    assertEquals(Priority.HIGH, priority("u", "c", "/a/c"));
    assertEquals(Priority.NORMAL, priority("c", "c", "/a/c"));
    assertEquals(Priority.LOW, priority("", "u", "/a/c"));
    assertEquals(Priority.LOW, priority("", "", "/a/"));
    assertEquals(Priority.HIGH, priority("", "", "/a/b/c"));
    assertEquals(Priority.NORMAL, priority("", "", "/a"));
    assertEquals(Priority.NORMAL, priority("", "", "/b"));
  }

  @Test
  void readsTheCertificateOnlyIfACertificateHasAPolicy() {
    fixture.apply(change(user("u").setPriority("high")));
    assertEquals(
        Priority.NORMAL, table().priority("v", () -> fail("the certificate was read"), bytes("k")));
  }
}
