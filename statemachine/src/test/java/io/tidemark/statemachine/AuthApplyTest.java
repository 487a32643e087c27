package io.tidemark.statemachine;

import static io.tidemark.statemachine.testing.TestAuthCommands.changePassword;
import static io.tidemark.statemachine.testing.TestAuthCommands.disable;
import static io.tidemark.statemachine.testing.TestAuthCommands.enable;
import static io.tidemark.statemachine.testing.TestAuthCommands.grant;
import static io.tidemark.statemachine.testing.TestAuthCommands.grantRole;
import static io.tidemark.statemachine.testing.TestAuthCommands.grantWithoutPermission;
import static io.tidemark.statemachine.testing.TestAuthCommands.issueToken;
import static io.tidemark.statemachine.testing.TestAuthCommands.permission;
import static io.tidemark.statemachine.testing.TestAuthCommands.revoke;
import static io.tidemark.statemachine.testing.TestAuthCommands.revokeRole;
import static io.tidemark.statemachine.testing.TestAuthCommands.roleAdd;
import static io.tidemark.statemachine.testing.TestAuthCommands.roleDelete;
import static io.tidemark.statemachine.testing.TestAuthCommands.userAdd;
import static io.tidemark.statemachine.testing.TestAuthCommands.userDelete;
import static io.tidemark.statemachine.testing.TestAuthCommands.userWithoutPassword;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.api.authpb.Permission;
import io.tidemark.api.errors.EtcdError;
import io.tidemark.api.etcdserverpb.AuthenticateResponse;
import io.tidemark.common.log.LogPosition;
import io.tidemark.mvcc.ReadView;
import io.tidemark.mvcc.model.SystemTable;
import io.tidemark.statemachine.auth.AuthInfo;
import io.tidemark.statemachine.auth.AuthState;
import io.tidemark.statemachine.auth.AuthStore;
import io.tidemark.statemachine.auth.TokenListener;
import io.tidemark.statemachine.command.Command;
import io.tidemark.statemachine.testing.TestRequests;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests applying auth commands: each error, and the state after each change. */
final class AuthApplyTest {
  private final StateMachineFixture fixture = new StateMachineFixture();
  private final List<String> tokens = new ArrayList<>();

  AuthApplyTest() {
    recordTokensOf(fixture.authStore());
  }

  private void recordTokensOf(AuthStore authStore) {
    authStore.setTokenListener(
        new TokenListener() {
          @Override
          public void onTokenIssued(String token, String user, LogPosition entry) {
            tokens.add(token + "=" + user);
          }

          @Override
          public void onTokensInvalidated(Predicate<String> users) {
            tokens.add("-" + Stream.of("root", "u").filter(users).toList());
          }
        });
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private AuthState state() {
    return fixture.authStore().state();
  }

  private void applyOk(Command... commands) {
    for (Command command : commands) {
      StateMachineFixture.parse(fixture.apply(command).results().get(0), bytes -> bytes);
    }
  }

  private Command asRoot(Command command) {
    return command.withUser(new AuthInfo("root", state().revision()));
  }

  private void addRootAndEnableAuth() {
    applyOk(userAdd("root", "h"), grantRole("root", "root"), enable());
  }

  @Test
  void newStoreHasNoUsersAndAuthRevisionOne() {
    assertFalse(state().isEnabled());
    assertEquals(1, state().revision());
    assertEquals(List.of(), state().userNames());
    assertEquals(List.of(), state().roleNames());
  }

  @Test
  void onlyChangesIncrementAuthRevision() {
    applyOk(roleAdd("r"), userAdd("u", "h"), grantRole("u", "r"));
    assertEquals(4, state().revision());
    applyOk(grantRole("u", "r"));
    assertEquals(4, state().revision(), "granting a role again does not change the auth revision");
    applyOk(grant("r", Permission.Type.READ, "k", ""), grant("r", Permission.Type.READ, "k", ""));
    assertEquals(6, state().revision(), "granting a permission again increments the auth revision");
    applyOk(changePassword("u", "g"), revoke("r", "k", ""), revokeRole("u", "r"), roleDelete("r"));
    applyOk(userDelete("u"));
    assertEquals(11, state().revision());
    applyOk(userAdd("root", "h"), grantRole("root", "root"));
    applyOk(enable());
    assertEquals(13, state().revision(), "enabling auth does not change the auth revision");
    applyOk(asRoot(enable()), issueToken("root", "x", 13));
    assertEquals(13, state().revision());
    applyOk(asRoot(disable()));
    assertEquals(14, state().revision(), "disabling auth increments the auth revision");
    applyOk(disable());
    assertEquals(14, state().revision(), "disabling auth again does not change the auth revision");
    assertEquals(1, fixture.store().revision(), "auth commands do not change the store revision");
  }

  @Test
  void enablingNeedsRootWithTheRootRole() {
    assertEquals(EtcdError.ROOT_USER_NOT_EXIST, fixture.applyExpectingError(enable()));
    applyOk(userAdd("root", "h"));
    assertEquals(EtcdError.ROOT_ROLE_NOT_EXIST, fixture.applyExpectingError(enable()));
    applyOk(grantRole("root", "root"), enable());
    assertTrue(state().isEnabled());
    assertNull(state().role("root"), "the role itself need not exist");
  }

  @Test
  void autoCompactionNeedsNoPermission() {
    applyOk(Command.put(TestRequests.put("k", "v")), Command.put(TestRequests.put("k", "w")));
    addRootAndEnableAuth();
    assertEquals(
        EtcdError.USER_EMPTY,
        fixture.applyExpectingError(Command.of(m -> m.setCompact(TestRequests.compact(2)))));
    applyOk(Command.of(m -> m.setAutoCompact(TestRequests.compact(2))));
    assertEquals(2, fixture.store().compactRevision());
    assertEquals(
        EtcdError.COMPACTED,
        fixture.applyExpectingError(Command.of(m -> m.setAutoCompact(TestRequests.compact(2)))));
  }

  @Test
  void userErrorsFollowEtcdPrecedence() {
    assertEquals(EtcdError.USER_EMPTY, fixture.applyExpectingError(userAdd("", "h")));
    applyOk(userAdd("u", "h"));
    assertEquals(EtcdError.USER_ALREADY_EXIST, fixture.applyExpectingError(userAdd("u", "h")));
    assertEquals(
        EtcdError.USER_ALREADY_EXIST, fixture.applyExpectingError(userWithoutPassword("u")));
    assertEquals(EtcdError.USER_NOT_FOUND, fixture.applyExpectingError(userDelete("v")));
    assertEquals(EtcdError.USER_NOT_FOUND, fixture.applyExpectingError(changePassword("v", "h")));
    assertEquals(EtcdError.USER_NOT_FOUND, fixture.applyExpectingError(grantRole("v", "none")));
    assertEquals(EtcdError.ROLE_NOT_FOUND, fixture.applyExpectingError(grantRole("u", "none")));
    assertEquals(EtcdError.USER_NOT_FOUND, fixture.applyExpectingError(revokeRole("v", "none")));
    assertEquals(EtcdError.ROLE_NOT_GRANTED, fixture.applyExpectingError(revokeRole("u", "none")));
  }

  @Test
  void roleErrorsFollowEtcdPrecedence() {
    assertEquals(EtcdError.ROLE_EMPTY, fixture.applyExpectingError(roleAdd("")));
    applyOk(roleAdd("r"));
    assertEquals(EtcdError.ROLE_ALREADY_EXIST, fixture.applyExpectingError(roleAdd("r")));
    assertEquals(EtcdError.ROLE_NOT_FOUND, fixture.applyExpectingError(roleDelete("none")));
    assertEquals(
        EtcdError.PERMISSION_NOT_GIVEN,
        fixture.applyExpectingError(grantWithoutPermission("none")));
    Permission.Type read = Permission.Type.READ;
    assertEquals(
        EtcdError.INVALID_AUTH_MGMT, fixture.applyExpectingError(grant("none", read, "", "")));
    assertEquals(
        EtcdError.INVALID_AUTH_MGMT, fixture.applyExpectingError(grant("none", read, "", "\0")));
    assertEquals(
        EtcdError.INVALID_AUTH_MGMT, fixture.applyExpectingError(grant("none", read, "b", "b")));
    assertEquals(
        EtcdError.INVALID_AUTH_MGMT, fixture.applyExpectingError(grant("none", read, "b", "a")));
    assertEquals(
        EtcdError.ROLE_NOT_FOUND, fixture.applyExpectingError(grant("none", read, "a", "\0")));
    assertEquals(EtcdError.ROLE_NOT_FOUND, fixture.applyExpectingError(revoke("none", "a", "")));
    applyOk(grant("r", read, "a", "\0"));
    assertEquals(
        EtcdError.PERMISSION_NOT_GRANTED, fixture.applyExpectingError(revoke("r", "a", "")));
  }

  @Test
  void rootUserAndRoleCannotBeRemovedWhileAuthEnabled() {
    applyOk(roleAdd("root"));
    addRootAndEnableAuth();
    for (Command command :
        List.of(userDelete("root"), roleDelete("root"), revokeRole("root", "root"))) {
      assertEquals(EtcdError.INVALID_AUTH_MGMT, fixture.applyExpectingError(asRoot(command)));
    }
    applyOk(asRoot(disable()), revokeRole("root", "root"), roleDelete("root"), userDelete("root"));
    assertEquals(List.of(), state().userNames());
  }

  @Test
  void aPermissionOnTheSameRangeChangesItsType() {
    applyOk(roleAdd("r"), grant("r", Permission.Type.READ, "b", ""));
    applyOk(grant("r", Permission.Type.READ, "b", "c"), grant("r", Permission.Type.WRITE, "a", ""));
    applyOk(grant("r", Permission.Type.READWRITE, "b", "c"));
    assertEquals(
        List.of(
            permission(Permission.Type.WRITE, "a", ""),
            permission(Permission.Type.READ, "b", ""),
            permission(Permission.Type.READWRITE, "b", "c")),
        Objects.requireNonNull(state().role("r")).getKeyPermissionList());
  }

  @Test
  void deletedRoleIsRevokedFromItsUsers() {
    applyOk(roleAdd("a"), roleAdd("b"), userAdd("u", "h"), userAdd("v", "h"));
    applyOk(grantRole("u", "b"), grantRole("u", "a"), grantRole("v", "a"));
    assertEquals(List.of("a", "b"), Objects.requireNonNull(state().user("u")).getRolesList());
    applyOk(roleDelete("a"));
    assertEquals(List.of("b"), Objects.requireNonNull(state().user("u")).getRolesList());
    assertEquals(List.of(), Objects.requireNonNull(state().user("v")).getRolesList());
  }

  @Test
  void namesSortByTheirBytes() {
    // In UTF-16 order, the first two of these names would sort the other way around.
    applyOk(
        userAdd("\uD83D\uDE00", "h"), userAdd("\uFF01", "h"), userAdd("b", "h"), userAdd("B", "h"));
    assertEquals(List.of("B", "b", "\uFF01", "\uD83D\uDE00"), state().userNames());
  }

  @Test
  void authenticateIsValidatedAtApplyTime() {
    applyOk(userAdd("u", "h"), userWithoutPassword("n"));
    assertEquals(
        EtcdError.AUTH_NOT_ENABLED, fixture.applyExpectingError(issueToken("u", "xyz", 3)));
    addRootAndEnableAuth();
    long now = state().revision();
    assertEquals(
        EtcdError.AUTH_OLD_REVISION, fixture.applyExpectingError(issueToken("u", "xyz", now - 1)));
    assertEquals(EtcdError.AUTH_FAILED, fixture.applyExpectingError(issueToken("n", "xyz", now)));
    assertEquals(
        EtcdError.AUTH_FAILED, fixture.applyExpectingError(issueToken("nobody", "xyz", now)));
    AuthenticateResponse response =
        StateMachineFixture.parse(
            fixture.apply(issueToken("u", "xyz", now)).results().get(0),
            AuthenticateResponse::parseFrom);
    String token = "xyz." + fixture.index();
    assertEquals(token, response.getToken());
    assertEquals(1, response.getHeader().getRevision());
    assertEquals(List.of(token + "=u"), tokens);
  }

  @Test
  void invalidatesTokensOnPasswordChangeUserDeleteAndAuthDisable() {
    applyOk(userAdd("u", "h"));
    addRootAndEnableAuth();
    applyOk(asRoot(changePassword("u", "g")), asRoot(userDelete("u")), asRoot(disable()));
    assertEquals(List.of("-[u]", "-[u]", "-[root, u]"), tokens);
  }

  /** A member that installs a snapshot has not applied the entries before it. */
  @Test
  void loadingAStoreInvalidatesTheTokensThatItsEntriesDid() {
    applyOk(userAdd("u", "h"));
    addRootAndEnableAuth();
    assertEquals("-[]", invalidatedBySkipping());
    assertEquals("-[]", invalidatedBySkipping(userAdd("other", "h")));
    assertEquals("-[u]", invalidatedBySkipping(changePassword("u", "g")));
    assertEquals("-[u]", invalidatedBySkipping(userDelete("u"), userAdd("u", "f")));
    assertEquals("-[u]", invalidatedBySkipping(userDelete("u"), userWithoutPassword("u")));
    assertEquals("-[u]", invalidatedBySkipping(userDelete("u")));
    assertEquals("-[root, u]", invalidatedBySkipping(disable()));
  }

  private String invalidatedBySkipping(Command... skipped) {
    AuthStore lagging = new AuthStore();
    load(lagging);
    for (Command command : skipped) {
      applyOk(asRoot(command));
    }
    tokens.clear();
    recordTokensOf(lagging);
    load(lagging);
    return String.join(" ", tokens);
  }

  private void load(AuthStore authStore) {
    try (ReadView view = fixture.store().view()) {
      authStore.load(view);
    }
  }

  @Test
  void writesDocumentedRowsAndReloadsThem() {
    applyOk(roleAdd("r"), grant("r", Permission.Type.WRITE, "a", "b"), userAdd("u", "h"));
    applyOk(grantRole("u", "r"), userWithoutPassword("n"));
    addRootAndEnableAuth();
    assertEquals(
        Map.of(
            "00", "01" + "0000000000000008",
            "016e", "0a016e" + "22020801",
            "0175", "0a0175" + "120168" + "1a0172" + "2200",
            "01726f6f74", "0a04726f6f74" + "120168" + "1a04726f6f74" + "2200",
            "0272", "0a0172" + "1208" + "0801" + "120161" + "1a0162"),
        rows());
    AuthState before = state();
    fixture.reopen();
    assertTrue(state().isEnabled());
    assertEquals(8, state().revision());
    for (String name : List.of("n", "root", "u")) {
      assertEquals(before.user(name), state().user(name));
    }
    assertEquals(before.role("r"), state().role("r"));
    applyOk(asRoot(userDelete("n")), asRoot(roleDelete("r")));
    assertEquals(List.of("00", "01726f6f74", "0175"), List.copyOf(rows().keySet()));
  }

  private Map<String, String> rows() {
    Map<String, String> rows = new TreeMap<>();
    try (ReadView view = fixture.store().view()) {
      view.tableScan(
          SystemTable.AUTH,
          (key, value) ->
              rows.put(
                  HexFormat.of().formatHex(key.toByteArray()),
                  HexFormat.of().formatHex(value.toByteArray())));
    }
    return rows;
  }
}
