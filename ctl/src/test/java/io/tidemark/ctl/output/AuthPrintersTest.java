package io.tidemark.ctl.output;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.tidemark.api.authpb.Permission;
import io.tidemark.api.etcdserverpb.AuthRoleGetResponse;
import io.tidemark.api.etcdserverpb.AuthUserGetResponse;
import io.tidemark.api.etcdserverpb.AuthUserListResponse;
import io.tidemark.api.etcdserverpb.ResponseHeader;
import io.tidemark.ctl.CtlMain;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Checks that user and role responses are printed as etcdctl prints them. */
class AuthPrintersTest {
  private static final ResponseHeader HEADER =
      ResponseHeader.newBuilder().setClusterId(1).setMemberId(2).setRevision(3).build();
  private static final AuthRoleGetResponse ROLE =
      AuthRoleGetResponse.newBuilder()
          .setHeader(HEADER)
          .addPerm(permission(Permission.Type.READWRITE, "a", "c"))
          .addPerm(permission(Permission.Type.WRITE, "p", "q"))
          .addPerm(permission(Permission.Type.READ, "x", "\0"))
          .addPerm(permission(Permission.Type.WRITE, "y", ""))
          .build();

  private static Permission permission(Permission.Type type, String key, String end) {
    return Permission.newBuilder()
        .setPermType(type)
        .setKey(ByteString.copyFromUtf8(key))
        .setRangeEnd(ByteString.copyFromUtf8(end))
        .build();
  }

  private static String printed(Function<TextOutput, Printer> format, Consumer<Printer> action) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(bytes, false, StandardCharsets.UTF_8);
    action.accept(format.apply(new TextOutput(out, false)));
    out.flush();
    return bytes.toString(StandardCharsets.UTF_8);
  }

  private static Printer simple(TextOutput out) {
    return new SimplePrinter(out, SimplePrinter.Content.ALL, false);
  }

  @Test
  void printsRolePermissions() {
    assertEquals(
        "Role r\nKV Read:\n\t[a, c)\n\t[x, <open ended>\nKV Write:\n\t[a, c)\n"
            + "\t[p, q) (prefix p)\n\ty\n",
        printed(AuthPrintersTest::simple, p -> p.roleGet(ROLE, "r")));
    assertEquals(
        "{\"header\":{\"cluster_id\":1,\"member_id\":2,\"revision\":3},\"perm\":["
            + "{\"permType\":\"READWRITE\",\"key\":\"YQ==\",\"range_end\":\"Yw==\"},"
            + "{\"permType\":\"WRITE\",\"key\":\"cA==\",\"range_end\":\"cQ==\"},"
            + "{\"key\":\"eA==\",\"range_end\":\"AA==\"},{\"permType\":\"WRITE\",\"key\":\"eQ==\"}]}\n",
        printed(out -> new JsonPrinter(out, false), p -> p.roleGet(ROLE, "r")));
  }

  @Test
  void printsUsersAndChanges() {
    AuthUserGetResponse user =
        AuthUserGetResponse.newBuilder().setHeader(HEADER).addRoles("a").addRoles("b").build();
    assertEquals(
        "User: u\nRoles: a b\n", printed(AuthPrintersTest::simple, p -> p.userGet(user, "u")));
    AuthUserListResponse list =
        AuthUserListResponse.newBuilder().setHeader(HEADER).addUsers("u").addUsers("v").build();
    assertEquals(
        "u\nv\n", printed(AuthPrintersTest::simple, p -> p.nameList(list, list.getUsersList())));
    assertEquals("done\n", printed(AuthPrintersTest::simple, p -> p.authChange(list, "done")));
  }

  private static String runFailing(String... args) {
    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    PrintStream err = new PrintStream(errors, true, StandardCharsets.UTF_8);
    PrintStream out = new PrintStream(new ByteArrayOutputStream(), true, StandardCharsets.UTF_8);
    int code = CtlMain.run(args, Map.of(), new ByteArrayInputStream(new byte[0]), out, err);
    return code + " " + errors.toString(StandardCharsets.UTF_8).lines().findFirst().orElse("");
  }

  @Test
  void usageErrorsMatchEtcdctlMessagesAndExitCodes() {
    assertEquals(
        "128 Error: user add command requires user name as its argument",
        runFailing("user", "add"));
    assertEquals(
        "128 Error: user list command requires no arguments", runFailing("user", "list", "x"));
    assertEquals(
        "128 Error: user grant command requires user name and role name as its argument",
        runFailing("user", "grant-role", "a"));
    assertEquals(
        "128 Error: role get command requires role name as its argument",
        runFailing("role", "get"));
    assertEquals(
        "128 Error: role grant command requires role name, permission type, and key [endkey] as"
            + " its argument",
        runFailing("role", "grant-permission", "a", "b"));
    assertEquals(
        "128 Error: invalid permission type: bad",
        runFailing("role", "grant-permission", "a", "bad", "c"));
    assertEquals("128 Error: empty password", runFailing("user", "add", "zed"));
  }
}
