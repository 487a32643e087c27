package io.tidemark.tools.compare;

import io.tidemark.tools.bench.client.BenchEndpoint;
import java.util.List;

/** Selects the members that receive the benchmark's requests. */
enum Routing {
  LEADER,
  FOLLOWER,
  SPREAD;

  String description() {
    return switch (this) {
      case LEADER -> "leader";
      case FOLLOWER -> "one follower";
      case SPREAD -> "all members";
    };
  }

  /**
   * Returns the endpoints to use when the leader has the index {@code leader}. The follower is the
   * member after the leader.
   */
  List<BenchEndpoint> selectEndpoints(List<BenchEndpoint> members, int leader) {
    return switch (this) {
      case LEADER -> List.of(members.get(leader));
      case FOLLOWER -> List.of(members.get((leader + 1) % members.size()));
      case SPREAD -> members;
    };
  }
}
