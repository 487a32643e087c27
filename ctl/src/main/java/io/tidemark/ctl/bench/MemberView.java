package io.tidemark.ctl.bench;

import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.StatusRequest;
import io.tidemark.api.etcdserverpb.StatusResponse;
import java.time.Duration;

/**
 * What one member says about itself and its cluster.
 *
 * @param leaderId 0 when it knows no leader
 * @param sizeBytes of its database
 */
public record MemberView(long memberId, long leaderId, long term, long sizeBytes) {

  /** Asks a member; blocks up to {@code deadline}. Failure: {@link LoadFailure}. */
  public static MemberView of(Endpoint endpoint, Duration deadline) {
    StatusResponse status =
        MemberCalls.ask(
            endpoint,
            deadline,
            MaintenanceGrpc::newBlockingStub,
            stub -> stub.status(StatusRequest.getDefaultInstance()));
    return new MemberView(
        status.getHeader().getMemberId(),
        status.getLeader(),
        status.getRaftTerm(),
        status.getDbSize());
  }

  public boolean isLeader() {
    return leaderId != 0 && leaderId == memberId;
  }
}
