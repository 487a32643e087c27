package io.tidemark.server.service.lease;

import io.tidemark.api.etcdserverpb.LeaseGrantRequest;
import io.tidemark.statemachine.command.Command;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Builds LeaseGrant commands. Assigns a random lease ID if the client did not choose one, and
 * enforces the minimum TTL. etcd calls that minimum {@code minLeaseTTL}.
 */
public final class LeaseGrantFactory {
  private final long minTtlSeconds;

  /** Creates a factory whose minimum TTL is 1.5 election timeouts, rounded up to whole seconds. */
  public LeaseGrantFactory(Duration electionTimeout) {
    this.minTtlSeconds = (electionTimeout.toMillis() * 3 / 2 + 999) / 1000;
  }

  /** Returns the command for a client's request. */
  public Command create(LeaseGrantRequest request) {
    long id =
        request.getID() != 0
            ? request.getID()
            : ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    return Command.of(m ->
        m.setLeaseGrant(
            LeaseGrantRequest.newBuilder()
                .setID(id)
                .setTTL(Math.max(minTtlSeconds, request.getTTL()))
                .build()));
  }
}
