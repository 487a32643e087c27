package io.tidemark.ctl.command.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.ctl.cli.CommandException;
import java.util.List;
import org.junit.jupiter.api.Test;

final class MemberArgumentTest {
  private static Member member(long id, String name) {
    return Member.newBuilder().setID(id).setName(name).build();
  }

  private static String failure(String arg, Member... members) {
    CommandException e =
        assertThrows(CommandException.class, () -> MemberArgument.resolve(arg, List.of(members)));
    return e.exitCode() + " " + e.getMessage();
  }

  @Test
  void findsMemberByNameOrId() {
    List<Member> members = List.of(member(-1, "m1"), member(2, "db1"), member(0xc, "c"));
    assertEquals(-1, MemberArgument.resolve("m1", members));
    assertEquals(-1, MemberArgument.resolve("FFFFFFFFFFFFFFFF", members));
    assertEquals(2, MemberArgument.resolve("db1", members));
    assertEquals(2, MemberArgument.resolve("0x2", members));
    assertEquals(0xc, MemberArgument.resolve("c", members));
  }

  @Test
  void unknownIdIsLeftToTheServer() {
    assertEquals(0x1234567890abcdefL, MemberArgument.resolve("1234567890abcdef", List.of()));
  }

  @Test
  void ambiguousArgumentSelectsNoMember() {
    String error =
        "128 \"a\" is the name or ID of several members; give one of these IDs, with its 0x: ";
    assertEquals(error + "0x1 (\"a\"), 0x2 (\"a\")", failure("a", member(1, "a"), member(2, "a")));
    assertEquals(
        error + "0x1 (\"a\"), 0xa (\"b\")", failure("a", member(1, "a"), member(0xa, "b")));
    assertEquals(0xa, MemberArgument.resolve("0xa", List.of(member(1, "a"), member(0xa, "b"))));
  }

  @Test
  void unknownNameListsTheMembers() {
    for (String name : List.of("zz", "db2", "", "+2")) {
      assertEquals(
          "128 no member has the name or ID \""
              + name
              + "\"; give one of these: 0x1 (\"db1\"), 0x2 (not started, so it has no name)",
          failure(name, member(1, "db1"), member(2, "")));
    }
  }
}
