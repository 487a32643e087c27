package io.tidemark.raftcore.peer;

import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.function.LongPredicate;

/**
 * What the application adds to the peer port.
 *
 * @param leaderMethods methods of the {@code Peer} service that followers call on the leader, also
 *     over reverse streams
 * @param otherMethods the other methods of that service
 * @param publicServices services that any client may call, whatever its cluster and timeline
 * @param isRemoved tests whether the Raft messages of a member ID are rejected; must not block
 */
public record PeerServices(
    List<PeerHandler<?, ?>> leaderMethods,
    List<PeerHandler<?, ?>> otherMethods,
    List<ServerServiceDefinition> publicServices,
    LongPredicate isRemoved) {}
