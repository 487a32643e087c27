package io.tidemark.ctl.compare;

import io.tidemark.ctl.bench.client.BenchEndpoint;
import java.util.List;

/** Which members take the calls. */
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

  /** The endpoints to call when {@code leader} leads; the follower is the next member. */
  List<BenchEndpoint> selectEndpoints(List<BenchEndpoint> members, int leader) {
    return switch (this) {
      case LEADER -> List.of(members.get(leader));
      case FOLLOWER -> List.of(members.get((leader + 1) % members.size()));
      case SPREAD -> members;
    };
  }
}
