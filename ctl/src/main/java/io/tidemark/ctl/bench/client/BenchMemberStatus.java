package io.tidemark.ctl.bench.client;

import io.tidemark.api.etcdserverpb.MaintenanceGrpc;
import io.tidemark.api.etcdserverpb.StatusRequest;
import io.tidemark.api.etcdserverpb.StatusResponse;
import java.time.Duration;

/**
 * What one member says about itself and its cluster.
 *
 * @param leaderId 0 when it knows no leader
 * @param dbSizeBytes of its database
 */
public record BenchMemberStatus(long memberId, long leaderId, long term, long dbSizeBytes) {

  /** Asks a member; blocks up to {@code timeout}. Failure: {@link BenchException}. */
  public static BenchMemberStatus fetch(BenchEndpoint benchEndpoint, Duration timeout) {
    StatusResponse status =
        BenchAdminClient.invoke(
            benchEndpoint,
            timeout,
            MaintenanceGrpc::newBlockingStub,
            stub -> stub.status(StatusRequest.getDefaultInstance()));
    return new BenchMemberStatus(
        status.getHeader().getMemberId(),
        status.getLeader(),
        status.getRaftTerm(),
        status.getDbSize());
  }

  public boolean isLeader() {
    return leaderId != 0 && leaderId == memberId;
  }
}
