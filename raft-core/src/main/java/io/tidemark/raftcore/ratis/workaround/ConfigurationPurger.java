package io.tidemark.raftcore.ratis.workaround;

import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;

/**
 * Drops what Ratis keeps of past configurations. It would keep each configuration, and so one for
 * each term, until the process ends, and the progress of a removed follower until the term ends.
 */
public final class ConfigurationPurger {
  private static final RatisReflection LEADER_STATE =
      RatisReflection.method("server.impl.RoleInfo", "getLeaderState");

  private ConfigurationPurger() {}

  /**
   * May be called on any thread.
   *
   * @param isRemoved matches the IDs of peers that can never be members again
   */
  public static void purge(RaftServer.Division division, Predicate<String> isRemoved) {
    purgeConfigurations(division);
    // A follower that is missing from the map would not count in the size of a majority.
    RaftConfiguration current = division.getRaftConf();
    followers(division)
        .ifPresent(followers ->
            followers
                .keySet()
                .removeIf(id ->
                    isRemoved.test(id.toString())
                        && current.getPeer(id, RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER)
                            == null));
  }

  /**
   * A truncation goes back no further than the latest committed configuration. The one before it
   * stays too, because Ratis falls back to it while it takes over the configuration of a snapshot.
   */
  private static void purgeConfigurations(RaftServer.Division division) {
    long commitIndex = division.getRaftLog().getLastCommittedIndex();
    Object manager = manager(division);
    synchronized (manager) {
      NavigableMap<Long, ?> committed = configurations(division).headMap(commitIndex, true);
      for (int surplus = committed.size() - 2; surplus > 0; surplus--) {
        committed.pollFirstEntry();
      }
    }
  }

  /** Returns the configurations by their log index. The monitor of their manager guards them. */
  @SuppressWarnings("unchecked")
  static NavigableMap<Long, ?> configurations(RaftServer.Division division) {
    return (NavigableMap<Long, ?>) RatisReflection.getField(manager(division), "configurations");
  }

  /** Returns the concurrent map of a leader's followers. */
  @SuppressWarnings("unchecked")
  static Optional<Map<RaftPeerId, ?>> followers(RaftServer.Division division) {
    return ((Optional<?>) LEADER_STATE.invoke(RatisReflection.getField(division, "role")))
        .map(leader -> RatisReflection.getField(leader, "followerInfoMap"))
        .map(followers -> (Map<RaftPeerId, ?>) RatisReflection.getField(followers, "map"));
  }

  private static Object manager(RaftServer.Division division) {
    return RatisReflection.getField(
        RatisReflection.getField(division, "state"), "configurationManager");
  }
}
