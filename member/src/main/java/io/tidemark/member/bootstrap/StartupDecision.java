package io.tidemark.member.bootstrap;

import io.tidemark.member.config.DirectoryIdentity;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a member does next, according to the {@link StartupPolicy}. Immutable.
 *
 * @param reason the reason to wait, or the error with its remedy
 * @param directory the identity of the data directory with which to bootstrap or join
 * @param memberId the ID under which to join
 * @param members the peers that the action concerns
 */
record StartupDecision(
    Action action,
    String reason,
    @Nullable DirectoryIdentity directory,
    long memberId,
    List<PeerView> members) {
  static final StartupDecision RESUME = of(Action.RESUME, "");
  static final StartupDecision FORCE = of(Action.FORCE, "");
  static final StartupDecision REJOIN = of(Action.REJOIN, "");

  enum Action {
    /** Runs as an initial member, with the {@code directory}. */
    BOOTSTRAP,
    /** Runs as the member that the first of the {@code members} knows as {@code memberId}. */
    JOIN,
    /** Runs as the member that the data directory records. */
    RESUME,
    /** Turns the data directory into that of a single-member cluster. */
    FORCE,
    /** Asks the {@code members}, if any, to add this one, and polls the peers again. */
    WAIT,
    /** Sets the data of a removed member aside, and starts over under a new ID. */
    REJOIN,
    /** Stops. */
    REFUSE,
    /** Stops, and records that the first of the {@code members} has fenced the timeline. */
    FENCE
  }

  static StartupDecision bootstrap(DirectoryIdentity directory) {
    return new StartupDecision(Action.BOOTSTRAP, "", directory, 0, List.of());
  }

  static StartupDecision join(DirectoryIdentity local, long memberId, PeerView member) {
    return new StartupDecision(
        Action.JOIN, "", local.onTimelineOf(member.directory()), memberId, List.of(member));
  }

  static StartupDecision await(String reason) {
    return of(Action.WAIT, reason);
  }

  static StartupDecision askToJoin(List<PeerView> members, String reason) {
    return new StartupDecision(Action.WAIT, reason, null, 0, members);
  }

  static StartupDecision refuse(String error) {
    return of(Action.REFUSE, error);
  }

  static StartupDecision fence(PeerView survivor, String error) {
    return new StartupDecision(Action.FENCE, error, null, 0, List.of(survivor));
  }

  private static StartupDecision of(Action action, String reason) {
    return new StartupDecision(action, reason, null, 0, List.of());
  }
}
