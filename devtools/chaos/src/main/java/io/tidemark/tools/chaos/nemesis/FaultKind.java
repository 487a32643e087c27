package io.tidemark.tools.chaos.nemesis;

import io.tidemark.tools.harness.MemberClock;
import io.tidemark.tools.harness.PowerLossSimulator;
import io.tidemark.tools.harness.TmpfsDisk;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** The kinds of fault that the nemesis can inject. */
public enum FaultKind {
  /** Kills one member with SIGKILL and restarts it. */
  KILL,
  /** Kills all members with SIGKILL and restarts them. */
  BLACKOUT,
  /** Kills one member and discards the writes that it had not fsynced. */
  POWER_LOSS,
  /** Applies {@link #POWER_LOSS} to all members. */
  POWER_OUTAGE,
  /** Pauses one member with SIGSTOP and resumes it with SIGCONT. */
  PAUSE,
  /** Skews one member's wall clock by several minutes. */
  CLOCK_JUMP,
  /** Partitions one member from all others in both directions. */
  ISOLATE,
  /** Drops either all outgoing or all incoming traffic of one member (an asymmetric partition). */
  ONE_WAY,
  /** Blackholes connections to one member's peer port; connections that it opens still work. */
  BLOCK_INBOUND,
  /** Blackholes connections that one member opens; connections to its peer port still work. */
  BLOCK_OUTBOUND,
  /**
   * Partitions the cluster into two halves, with one member connected to both, like Jepsen's {@code
   * bridge}.
   */
  BRIDGE,
  /** Partitions the cluster into a majority and a minority. */
  SPLIT,
  /** Adds latency to the peer links of one member. */
  DELAY,
  /** Simulates packet loss on all peer links as random retransmission delays. */
  LOSS,
  /** Restarts the members one at a time with SIGTERM. */
  ROLLING_RESTART,
  /** Removes a member and adds a new one in its place. */
  REPLACE,
  /** Kills a member and deletes its data. With {@code --autopilot}, it rejoins by itself. */
  WIPE,
  /** Keeps a member down until it needs a snapshot to catch up. */
  INSTALL,
  /** Isolates a member until it needs a snapshot, which it installs while its watches are open. */
  ISOLATE_INSTALL,
  /** Fills a member's disk. The others must carry on, and it must start once space is freed. */
  DISK_FULL,
  /** Makes a member's fsync calls fail. The member must exit, and is then restarted. */
  FSYNC_ERROR,
  /** Delays each of a member's fsync calls by tens of milliseconds. */
  SLOW_DISK,
  /** Delays each of a member's fsync calls by seconds. */
  DISK_STALL,
  /** Leaves a torn write at the end of a member's Raft log, which the member must truncate. */
  TORN_TAIL,
  /** Deletes one of a member's files. The member must fail to start until the file is restored. */
  MISSING_FILES,
  /**
   * Flips a bit in a member's Raft log. The member must fail to start until the file is restored.
   */
  CORRUPT_LOG;

  /** Returns the kinds that can be injected on this machine. */
  public static List<FaultKind> availableKinds() {
    return Arrays.stream(values()).filter(FaultKind::isAvailable).toList();
  }

  /**
   * Returns whether this kind can be injected on this machine. Some kinds require an external tool
   * or permission to mount.
   */
  public boolean isAvailable() {
    return switch (this) {
      case DISK_FULL -> TmpfsDisk.isAvailable();
      case POWER_LOSS, POWER_OUTAGE -> PowerLossSimulator.isAvailable();
      case CLOCK_JUMP -> MemberClock.isAvailable();
      case FSYNC_ERROR, SLOW_DISK, DISK_STALL -> StraceInjector.isAvailable();
      default -> true;
    };
  }

  /** Returns whether all member processes survive this kind of fault, and keep their stores. */
  public boolean keepsProcessesAlive() {
    return switch (this) {
      case PAUSE,
          CLOCK_JUMP,
          ISOLATE,
          ONE_WAY,
          BLOCK_INBOUND,
          BLOCK_OUTBOUND,
          BRIDGE,
          SPLIT,
          DELAY,
          LOSS,
          SLOW_DISK,
          DISK_STALL ->
          true;
      default -> false;
    };
  }

  /** Returns the name used in flags and reports, such as {@code power-loss}. */
  public String flagName() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /**
   * Returns the kind with the given {@link #flagName}.
   *
   * @throws IllegalArgumentException if there is none; the message lists the valid names
   */
  public static FaultKind of(String text) {
    List<FaultKind> all = List.of(values());
    return all.stream()
        .filter(kind -> kind.flagName().equals(text))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "unknown fault kind '"
                    + text
                    + "'; valid kinds are "
                    + Arrays.toString(all.stream().map(FaultKind::flagName).toArray())));
  }
}
