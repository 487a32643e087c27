package io.tidemark.ctl.command.cluster;

import io.tidemark.api.etcdserverpb.Member;
import io.tidemark.api.etcdserverpb.MemberListRequest;
import io.tidemark.ctl.cli.CommandException;
import io.tidemark.ctl.cli.GoFormat;
import io.tidemark.ctl.client.ClusterConnection;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Finds the member that an argument gives by its name or its ID. Stateless. */
final class MemberArgument {
  static final String DESCRIPTION = "The member's name, or its ID in hex.";

  private static final Pattern ID = Pattern.compile("(?:0x)?0*(\\p{XDigit}{1,16})");

  /** IDs are hashes, so a shorter argument, such as {@code db1}, is meant as a name. */
  private static final int MIN_ID_LENGTH = 12;

  private MemberArgument() {}

  /** Returns the member's ID. The read is linearizable, since a name can pass to a new member. */
  static long resolve(String arg, ClusterConnection connection) {
    var request = MemberListRequest.newBuilder().setLinearizable(true).build();
    return resolve(arg, connection.cluster().memberList(request).getMembersList());
  }

  /**
   * Returns the member's ID. It also returns an ID that no member has, because scripts match the
   * server's error for that.
   *
   * @throws CommandException if the argument fits several members, or is an unknown name
   */
  static long resolve(String arg, List<Member> members) {
    Long id = parseId(arg);
    // A member that has not started has an empty name.
    List<Member> matches =
        members.stream()
            .filter(member ->
                (id != null && member.getID() == id)
                    || (!arg.isEmpty() && member.getName().equals(arg)))
            .toList();
    if (matches.size() == 1) {
      return matches.get(0).getID();
    }
    if (matches.size() > 1) {
      throw CommandException.badArguments(
          "%s is the name or ID of several members; give one of these IDs, with its 0x: %s"
              .formatted(GoFormat.quote(arg), describe(matches)));
    }
    if (id != null && arg.length() >= MIN_ID_LENGTH) {
      return id;
    }
    throw CommandException.badArguments(
        "no member has the name or ID %s; give one of these: %s"
            .formatted(GoFormat.quote(arg), describe(members)));
  }

  private static @Nullable Long parseId(String arg) {
    Matcher id = ID.matcher(arg);
    return id.matches() ? Long.parseUnsignedLong(id.group(1), 16) : null;
  }

  private static String describe(List<Member> members) {
    return members.stream()
        .map(member ->
            "0x%x (%s)"
                .formatted(
                    member.getID(),
                    member.getName().isEmpty()
                        ? "not started, so it has no name"
                        : GoFormat.quote(member.getName())))
        .collect(Collectors.joining(", "));
  }
}
